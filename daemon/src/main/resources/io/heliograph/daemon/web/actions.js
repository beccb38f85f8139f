// The dialogs for changes. Each shows what will happen and asks for a reason, then shows the progress and the outcome.

import { clusterPath, Problem, send } from "./api.js";
import { html, nothing, render } from "./lit-html.js";
import { blockers, command, mark, outcome, plural, timeline, until } from "./parts.js";

const PROGRESS_MS = 300;
const MAX_REASON = 300; // the limit of the audit log

const element = document.getElementById("dialog");
let current = null;
element.addEventListener("close", () => !element.open && (current = null));

// Opens a dialog, and returns its state. A dialog that was closed, or replaced by another, is no longer drawn.
//   label: of the button that confirms
//   form(): the content before the confirmation
//   isReady(): whether the operator may confirm
//   run(values): makes the change, and returns the outcome to show; may set state.progress meanwhile
function open({ title, label, form, isReady = () => true, run }) {
  const state = { phase: "form", progress: nothing, result: nothing, problem: null, isOpen: () => current === state };
  const submit = async (event) => {
    event.preventDefault();
    const values = Object.fromEntries(new FormData(event.target));
    state.update({ phase: "running", problem: null });
    try {
      state.update({ phase: "done", result: await run(values) });
    } catch (problem) {
      // only a request with an invalid field is worth correcting; otherwise the form may be out of date
      state.update({ phase: problem.status === 400 ? "form" : "done", problem });
    }
    dispatchEvent(new Event("changed"));
  };
  const template = () => html`<form @submit=${submit} data-phase=${state.phase}>
    <h2 id="dialog-title">${title}</h2>
    <div class="stack" ?hidden=${state.phase !== "form"}>
      ${form()}
      <label>Reason <input name="reason" required pattern=".*\\S.*" maxlength=${MAX_REASON} autocomplete="off" /></label>
    </div>
    <div class="stack" role="status">
      ${state.phase === "running" ? html`<p>Running… It continues if you close this dialog.</p>${state.progress}` : state.result}
      ${state.problem ? failure(state.problem) : nothing}
    </div>
    <div class="bar end">
      <button type="button" @click=${() => element.close()}>${state.phase === "form" ? "Cancel" : "Close"}</button>
      ${state.phase === "form" ? html`<button class="primary" ?disabled=${!isReady()}>${label}</button>` : nothing}
    </div>
  </form>`;
  state.update = (change) => {
    Object.assign(state, change);
    if (current === state) {
      render(template(), element);
    }
  };
  current = state;
  render(nothing, element); // discards the input of the previous dialog
  state.update();
  element.showModal();
  return state;
}

function failure({ status, message, body }) {
  return html`<p id="dialog-error">${mark("critical")} ${message}${status ? "" : "; the change may or may not have been made"}</p>
    ${body.blockers?.length > 1 ? blockers(body.blockers) : nothing} ${body.timeline ? html`${outcome(body)}${timeline(body.timeline)}` : nothing}`;
}

const done = (text) => html`<p>${mark("ok")} ${text}</p>`;

// What a change has done to automatic failover, from the response of a write.
function readinessAfter({ cluster }) {
  const readiness = cluster?.readiness;
  if (!readiness?.automatic) {
    return nothing;
  }
  return readiness.ready
    ? html`<p>Automatic failover is ready.</p>${readiness.warnings.map((warning) => html`<p>${mark("warning")} ${warning}</p>`)}`
    : html`<p>${mark("warning")} Automatic failover is blocked by:</p>${blockers(readiness.blockers)}`;
}

// kind: "switchover" or "failover". The dialog repeats the dry run whenever the operator changes an option.
export function reparent(topology, kind) {
  const path = clusterPath(topology.alias);
  const isFailover = kind === "failover";
  const ignored = new Set(); // names of blockers, or "force"
  let unforced = []; // the blockers of the last dry run that ignored none
  let candidate;
  let plan = null;
  let problem = null;
  let isChecking = false;

  const options = () => (ignored.size === 0 ? {} : isFailover ? { force: true } : { ignore: [...ignored] });

  // The options are disabled meanwhile, because a node runs one dry run at a time for a token and cluster.
  async function dryRun() {
    [plan, problem, isChecking] = [null, null, true];
    dialog.update();
    try {
      plan = await send("POST", path + "/" + kind, { candidate, dryRun: true, ...options() });
      // the dialog has a checkbox in place of the command's option
      plan.blockers.forEach((blocker) => (blocker.message = blocker.message.replace(/; to proceed anyway, add --.*/, "")));
      unforced = ignored.size ? unforced : plan.blockers;
    } catch (e) {
      problem = e;
    }
    isChecking = false;
    dialog.update();
  }

  function choose({ target }) {
    candidate = target.value || undefined;
    unforced = [];
    ignored.clear();
    dryRun();
  }

  function ignoreOption(name, label) {
    const toggle = ({ target }) => {
      ignored[target.checked ? "add" : "delete"](name);
      dryRun();
    };
    return html`<label class="check"><input type="checkbox" .checked=${ignored.has(name)} ?disabled=${isChecking} @change=${toggle} /> <span>${label}</span></label>`;
  }

  // Forcing a failover can also remove blockers that are not marked as ignorable; the forced dry run decides.
  function ignoreOptions() {
    if (isFailover) {
      return unforced.length ? ignoreOption("force", "Force the failover") : nothing;
    }
    return [...new Set(unforced.filter((blocker) => blocker.ignorable).map((blocker) => blocker.name))].map((name) => ignoreOption(name, "Ignore " + name));
  }

  function planned() {
    if (!plan) {
      return problem ? html`<p>${mark("critical")} The dry run failed: ${problem.message}</p>` : html`<p>Running a dry run…</p>`;
    } else if (plan.blockers.length) {
      return html`<p>${mark("warning")} The dry run found ${plural(plan.blockers.length, "blocker")}:</p>${blockers(plan.blockers)}`;
    }
    const overridden = ignored.size ? unforced : [];
    return html`<p>${mark(overridden.length ? "warning" : "ok")} The dry run passed: <code>${plan.to}</code> is promoted in place of <code>${plan.from}</code>.</p>
      ${overridden.length ? html`<p>You override:</p>${blockers(overridden.map(({ name, message }) => ({ name, message })))}` : nothing}
      ${plan.lostTransactions > 0 ? html`<p>${mark("critical")} Data loss: at least ${plural(plan.lostTransactions, "transaction")}.</p>` : nothing}
      <p>${isFailover ? "Make sure that the old master is down or fenced: applications that still reach it would cause a split brain." : "Writes pause briefly, and the other servers are repointed."}</p>`;
  }

  const pollOperation = async () => {
    await new Promise((resolve) => setTimeout(resolve, PROGRESS_MS));
    const last = (await send("GET", path + "/topology").catch(() => null))?.lastOperation;
    const own = last?.id > (topology.lastOperation?.id ?? 0) ? last : null;
    if (own && dialog.phase === "running") {
      dialog.update({ progress: timeline(own.timeline) });
    }
    return own;
  };

  // The request ends after 12 seconds, also if the operation is still running. Its outcome then comes from the timeline.
  async function start(reason) {
    // with the master and the candidate of the dry run, so that the operator gets what the dialog has shown
    const body = { candidate: plan.to, expected: plan.from, reason, ...options() };
    if (body.force && (await send("POST", path + "/" + kind, { ...body, dryRun: true })).lostTransactions > plan.lostTransactions) {
      throw new Problem(409, "more transactions would be lost than the dry run has shown; nothing was changed");
    }
    let result;
    let failed;
    send("POST", path + "/" + kind, body, reason).then((response) => (result = response), (e) => (failed = e));
    while (dialog.isOpen() && !result) {
      const own = await pollOperation();
      if (failed && !(own && failed.body.type?.endsWith("outcome-unknown"))) {
        throw failed;
      } else if (failed && ["repointing", "done"].includes(own.phase)) {
        if (own.to === own.from || !own.timeline.some((step) => step.type === "promoted")) {
          throw new Problem(409, "the " + kind + " ended without a new master", own);
        }
        result = own;
      }
    }
    return result;
  }

  const dialog = open({
    title: (isFailover ? "Failover of " : "Switchover of ") + topology.alias,
    label: "Start " + kind,
    form: () => html`<label>Candidate
        <select name="candidate" ?disabled=${isChecking} @change=${choose}>
          <option value="">The best one</option>
          ${topology.servers.filter((server) => server.server !== topology.master).map((server) => html`<option>${server.server}</option>`)}
        </select>
      </label>
      <div id="plan" class="stack" role="status">${planned()}</div>
      ${ignoreOptions()}`,
    isReady: () => plan?.blockers.length === 0,
    run: async ({ reason }) => {
      const result = await start(reason);
      return result && html`${done(html`<code>${result.to}</code> is the master of ${topology.alias}.`)} ${outcome(result)}
      ${(result.warnings ?? []).map((warning) => html`<p>${mark("warning")} ${warning}</p>`)} ${timeline(result.timeline)}`;
    },
  });
  dryRun();
}

export function abort(alias, operation) {
  open({
    title: "Abort the " + operation.kind + " of " + alias,
    label: "Abort",
    form: () => html`<p>A switchover that has not published its candidate is rolled back. Otherwise, the servers stay as they are, and the cluster may have no writable master.</p>`,
    run: async ({ reason }) => {
      if ((await send("GET", clusterPath(alias) + "/topology")).lastOperation?.id !== operation.id) {
        throw new Problem(409, "another operation has started meanwhile; nothing was aborted");
      }
      const result = await send("POST", clusterPath(alias) + "/abort", undefined, reason);
      const next = /\brun (heliograph .*?|mysql .*?)( again)?$/.exec(result.nextStep)?.[1];
      return html`<p>${result.aborted ? "Aborted." : "No operation was running."} Next step: ${result.nextStep}</p>
        ${command(next)} ${result.cooldownBegan ? html`<p>Automatic failover is in cooldown ${until(result.cooldownUntil)}.</p>` : nothing}`;
    },
  });
}

export function acknowledge(alias) {
  open({
    title: "Acknowledge the failover of " + alias,
    label: "Acknowledge",
    form: () => html`<p>The cooldown ends, so that another automatic failover can follow at once.</p>`,
    run: async ({ reason }) => html`${done("The cooldown has ended.")} ${readinessAfter(await send("POST", clusterPath(alias) + "/acknowledge", undefined, reason))}`,
  });
}

const durationField = html`<label>Duration, from 1m to 30d <input name="for" value="1h" required autocomplete="off" /></label>`;
const pausePath = (alias) => (alias ? clusterPath(alias) : "v1") + "/pause";
const maintenancePath = (alias, server) => clusterPath(alias) + "/maintenance/" + encodeURIComponent(server);

// alias is null for all clusters, here and in resume and submit.
export function pause(alias) {
  open({
    title: "Pause " + (alias ?? "all clusters"),
    label: "Pause",
    form: () => html`<p>A dead master is not failed over automatically until the pause ends. Monitoring and publishing continue.</p>${durationField}`,
    run: async (values) => {
      const result = await send("PUT", pausePath(alias), { for: values.for }, values.reason);
      return done(html`Paused ${until((result.cluster?.monitoring ?? result).pausedUntil)}.`);
    },
  });
}

export function resume(alias) {
  open({
    title: "Resume " + (alias ?? "all clusters"),
    label: "Resume",
    form: () => html`<p>The pause ends. If a master is dead, an automatic failover can start at once. ${alias ? "" : "Pauses of single clusters stay."}</p>`,
    run: async ({ reason }) => {
      const result = await send("DELETE", pausePath(alias), undefined, reason);
      return result.cluster?.monitoring.pausedUntil
        ? html`<p>${mark("warning")} ${alias} is still paused, because all clusters are. Resume them in the overview.</p>`
        : html`${done("The pause has ended.")} ${readinessAfter(result)}`;
    },
  });
}

export function beginMaintenance(alias, server) {
  open({
    title: "Maintenance of " + server,
    label: "Begin maintenance",
    form: () => html`<p>The server is not promoted, and a master in maintenance is not failed over. Before you stop the server, check that automatic failover is still ready.</p>${durationField}`,
    run: async (values) => html`${done(server + " is in maintenance.")} ${readinessAfter(await send("PUT", maintenancePath(alias, server), values, values.reason))}`,
  });
}

export function endMaintenance(alias, server) {
  open({
    title: "End the maintenance of " + server,
    label: "End maintenance",
    form: () => html`<p>The server counts for automatic failover again.</p>`,
    run: async ({ reason }) => html`${done("The maintenance has ended.")} ${readinessAfter(await send("DELETE", maintenancePath(alias, server), undefined, reason))}`,
  });
}

export function publish({ alias, master }) {
  open({
    title: "Publish a master for " + alias,
    label: "Publish",
    form: () => html`<p>Every store gets the new master in place of <code>${master}</code>. No database is changed: the server must already be writable.</p>
      <label>New master <input name="master" placeholder="host:port" required autocomplete="off" spellcheck="false" /></label>`,
    run: async (values) => {
      const result = await send("PUT", clusterPath(alias) + "/master", { master: values.master.trim(), expected: master, reason: values.reason }, values.reason);
      return html`${done(values.master + " is published.")} ${(result.warnings ?? []).map((warning) => html`<p>${mark("warning")} ${warning}</p>`)}`;
    },
  });
}

export function submit(alias) {
  open({
    title: "Submit " + (alias ?? "all clusters"),
    label: "Submit",
    form: () => html`<p>The keys are written to every store again, with a new revision. No master changes.</p>`,
    run: ({ reason }) => send("POST", (alias ? clusterPath(alias) : "v1") + "/submit", undefined, reason).then(() => done("Submitted.")),
  });
}

export function transferLeadership(id) {
  open({
    title: "Make " + id + " the leader",
    label: "Transfer",
    form: () => html`<p>Changes wait for a moment; delivery to the stores continues.</p>`,
    run: async ({ reason }) => done((await send("POST", "v1/leader", { to: id }, reason)).leader + " is the leader."),
  });
}
