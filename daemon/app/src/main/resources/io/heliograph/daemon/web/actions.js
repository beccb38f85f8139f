// The dialogs for changes. Each shows the result of a dry run, if the API has one, and asks for a reason; then it shows the progress and the outcome.

import { clusterPath, Problem, send } from "./api.js";
import { html, nothing, render } from "./lit-html.js";
import { blockers, button, healthProblem, lossOutcome, mark, outcome, plural, timeline, until } from "./parts.js";

const PROGRESS_MS = 300;
const TYPING_MS = 300;
const RECHECK_MS = 5000;
const MAX_REASON = 300; // the limit of the audit log

const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis));

const element = document.getElementById("dialog");
let current = null;
const unread = new Set(); // the dialogs whose change has started, and whose outcome the operator has not seen

const isVisible = (state) => current === state && element.open;
const drawOutcomes = () => dispatchEvent(new Event("outcomes"));
export const forgetOutcomes = () => unread.clear();
element.addEventListener("close", drawOutcomes);

// The changes whose dialog was closed while they ran. Each stays on the page until the operator dismisses it.
export function outcomes() {
  const hidden = [...unread].filter((state) => !isVisible(state));
  const card = (state) => html`<article class="card leading">
    <div class="bar">
      <h2>${state.title}</h2>
      ${state.phase === "running" ? "Running…" : button("Dismiss", null, () => (unread.delete(state), drawOutcomes()), "small")}
    </div>
    ${state.problem ? failure(state.problem) : state.result}
  </article>`;
  return hidden.length ? html`<section id="outcomes" class="stack" role="status">${hidden.map(card)}</section>` : nothing;
}

// Opens a dialog, and returns its state. A dialog that was closed, or replaced by another, leaves its outcome on the page.
//   label: of the button that confirms
//   form(): the content before the confirmation
//   isReady(): whether the operator may confirm
//   run(values): makes the change, and returns the outcome to show; may set state.progress meanwhile
//   onConflict(): brings the form up to date after a 409
//   isBlocked(), recheck(): whether the dry run has found a blocker, and how to repeat it
function open({ title, label, form, isReady = () => true, run, onConflict, isBlocked = () => false, recheck }) {
  const state = { title, phase: "form", progress: nothing, result: nothing, problem: null };
  const submit = async (event) => {
    event.preventDefault();
    const values = Object.fromEntries(new FormData(event.target));
    unread.add(state);
    state.update({ phase: "running", problem: null });
    try {
      state.update({ phase: "done", result: await run(values) });
    } catch (problem) {
      // the operator can try again, unless an operation has run, or the dialog was opened for another master
      const isOver = problem.body?.timeline || problem.body?.actual;
      state.update({ phase: isOver ? "done" : "form", problem });
      if (!isOver && problem.status === 409 && isVisible(state)) {
        onConflict?.();
      }
    }
    if (isVisible(state)) {
      unread.delete(state);
    }
    drawOutcomes();
    dispatchEvent(new Event("changed"));
  };
  const template = () => html`<form @submit=${submit} data-phase=${state.phase}>
    <h2 id="dialog-title">${title}</h2>
    <fieldset class="stack" ?disabled=${state.phase !== "form"} ?hidden=${state.phase !== "form" && (!state.problem || Boolean(state.problem.body?.timeline))}>
      ${form()}
      ${state.phase === "form" && isBlocked() ? html`<p>${button("Repeat the dry run", null, recheck, "small")}</p>` : nothing}
      <label>Reason <input name="reason" required pattern=".*\\S.*" maxlength=${MAX_REASON} autocomplete="off" /></label>
    </fieldset>
    <div id="dialog-status" class="stack" role="status" tabindex="-1">
      ${state.phase === "running" ? html`<p>Running… If you close this dialog, it continues, and the page shows its outcome.</p>${state.progress}` : state.result}
      ${state.problem ? html`<div id="dialog-error" class="stack">${failure(state.problem)}</div>` : nothing}
    </div>
    <div class="bar end">
      <button type="button" @click=${() => element.close()}>${state.phase === "form" ? "Cancel" : "Close"}</button>
      ${state.phase === "form" ? html`<button class="primary" ?disabled=${!isReady()}>${label}</button>` : nothing}
    </div>
  </form>`;
  // after the confirmation, a second Enter must neither repeat the change nor close its outcome
  const focus = () => element.querySelector(state.phase === "form" && !state.problem ? "input:not([type=checkbox])" : "#dialog-status").focus();
  state.update = (change) => {
    Object.assign(state, change);
    if (current === state) {
      render(template(), element);
      if (change?.phase) {
        focus();
      }
    }
  };
  current = state;
  render(nothing, element); // discards the input of the previous dialog
  state.update();
  element.showModal();
  drawOutcomes();
  focus();
  const timer = setInterval(() => (!isVisible(state) ? clearInterval(timer) : state.phase === "form" && isBlocked() && recheck()), RECHECK_MS);
  return state;
}

function failure({ status, message, body = {} }) {
  const isUnknown = !status || status === 504;
  return html`<p>${mark(isUnknown ? "warning" : "critical")} ${isUnknown ? html`<strong>The outcome is unknown:</strong>` : nothing} ${message}</p>
    ${isUnknown ? html`<p>The change may or may not have been made.</p>` : nothing}
    ${body.blockers?.length > 1 ? blockers(body.blockers) : nothing} ${body.timeline ? html`${lossOutcome(body.loss)}${outcome(body)}${timeline(body.timeline)}` : nothing}`;
}

const done = (text) => html`<p>${mark("ok")} ${text}</p>`;
const written = (result, effect, whyUnchanged) => (result.changed ? done(effect) : html`<p>Nothing changed: ${whyUnchanged}</p>`);

// A node runs one dry run at a time for a token and cluster, and that of a closed dialog may not have ended.
let lastDryRun = Promise.resolve();
const sendDryRun = (...request) => (lastDryRun = lastDryRun.catch(() => {}).then(() => send(...request)));

const dryRunFailure = (problem, repeat) => html`<p>${mark("critical")} The dry run failed: ${problem.body?.field === "for" && problem.body.fieldProblem ? "the duration " + problem.body.fieldProblem : problem.message}</p>
  ${[400, 403].includes(problem.status) ? nothing : html`<p><button type="button" class="small" @click=${repeat}>Repeat the dry run</button></p>`}`;

// Opens a dialog for a request whose dry run responds with a list of effects.
//   intro: what the dialog shows first
//   hasDuration: whether the request has the field "for"
//   subject: fields of both the dry run and the request
//   body(reason, plan): its other fields; plan is the response of the dry run
//   isUseful(plan): whether there is anything to confirm
//   describe(response): the outcome to show
function openWithDryRun({ title, label, method, path, intro = nothing, hasDuration = false, subject = {}, body = () => ({}), isUseful = () => true, describe }) {
  let duration = hasDuration ? "1h" : undefined;
  let attempt = null; // the newest dry run: its plan or problem, once it has ended

  const requestPlan = () => (method === "DELETE" ? sendDryRun(method, path + "?dryRun=true") : sendDryRun(method, path, { for: duration, ...subject, dryRun: true }));

  async function dryRun(delayMs = 0) {
    const mine = (attempt = {});
    dialog.update();
    await sleep(delayMs);
    if (mine === attempt) {
      await requestPlan().then((plan) => (mine.plan = plan), (problem) => (mine.problem = problem));
      dialog.update();
    }
  }

  function onDuration({ target }) {
    duration = target.value.trim();
    dryRun(TYPING_MS);
  }

  function planned() {
    if (attempt?.plan) {
      return html`<h3>Dry run</h3>${attempt.plan.effects.map((effect) => html`<p>${mark(effect.severity)} ${effect.text}.</p>`)}`;
    }
    return attempt?.problem ? dryRunFailure(attempt.problem, () => dryRun()) : html`<p>Running a dry run…</p>`;
  }

  // The master can die while the operator types the reason.
  async function run({ reason }) {
    const shown = attempt.plan;
    const dangers = ({ effects }) => effects.filter((effect) => effect.severity === "critical").map((effect) => effect.key ?? effect.text);
    if (dangers(await requestPlan()).some((danger) => !dangers(shown).includes(danger))) {
      throw new Problem(409, "nothing was changed, because the dry run now has a different result; read it again");
    }
    return describe(await send(method, path, method === "DELETE" ? undefined : { for: duration, ...subject, ...body(reason, shown) }, reason));
  }

  const dialog = open({
    title,
    label,
    form: () => html`${intro} ${hasDuration ? html`<label>Duration, such as 90m or 2h <input name="for" value="1h" required autocomplete="off" @input=${onDuration} /></label>` : nothing}
      <div id="plan" class="stack" role="status">${planned()}</div>`,
    isReady: () => Boolean(attempt?.plan) && isUseful(attempt.plan),
    run,
    onConflict: dryRun,
  });
  dryRun();
}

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

function expectedLoss({ expectedLoss, lostTransactions: count, to }) {
  if (expectedLoss === "none") {
    return html`<p>${mark("ok")} No acknowledged write would be lost. ${count > 0 ? `${to} lacks at least ${plural(count, "unconfirmed commit")}, which no application saw succeed.` : nothing}</p>`;
  }
  return count > 0 ? html`<p>${mark("critical")} Data loss: at least ${plural(count, "transaction")}.</p>` : nothing;
}

// kind: "switchover" or "failover". The dialog repeats the dry run whenever the operator changes an option.
// candidate: the server that is chosen at first; undefined lets the leader choose.
export function reparent({ alias, master, monitoring }, kind, candidate) {
  const path = clusterPath(alias);
  const isFailover = kind === "failover";
  const ignored = new Set(); // names of blockers, or "force"
  let unforced = []; // the blockers of the last dry run that ignored none
  let plan = null;
  let problem = null;
  let isChecking = false;
  let own = null; // the operation that this dialog has started, as last seen
  let isSuperseded = false;

  const options = () => (ignored.size === 0 ? {} : isFailover ? { force: true } : { ignore: [...ignored] });

  // The options are disabled meanwhile, so that they match the plan.
  async function dryRun() {
    [plan, problem, isChecking] = [null, null, true];
    dialog.update();
    try {
      plan = await sendDryRun("POST", path + "/" + kind, { candidate, expected: master, dryRun: true, ...options() });
      unforced = ignored.size ? unforced : plan.blockers;
    } catch (e) {
      problem = e;
    }
    isChecking = false;
    dialog.update();
  }

  // The blockers stay visible meanwhile.
  async function recheck() {
    const shown = plan;
    const next = await sendDryRun("POST", path + "/" + kind, { candidate, expected: master, dryRun: true, ...options() }).catch(() => shown);
    if (plan === shown) {
      [plan, unforced] = [next, ignored.size ? unforced : next.blockers];
      dialog.update();
    }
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
      return unforced.length ? ignoreOption("force", html`Force the failover (<code>--force</code>)`) : nothing;
    }
    return [...new Set(unforced.filter((blocker) => blocker.ignorable).map((blocker) => blocker.name))].map((name) => ignoreOption(name, html`Proceed anyway (<code>--ignore ${name}</code>)`));
  }

  function planned() {
    if (!plan) {
      return problem ? dryRunFailure(problem, dryRun) : html`<p>Running a dry run…</p>`;
    } else if (plan.blockers.length) {
      return html`<p>${mark("warning")} The dry run found ${plural(plan.blockers.length, "blocker")}${ignored.has("force") ? " that cannot be overridden" : ""}:</p>${blockers(plan.blockers)}`;
    }
    const overridden = ignored.size ? unforced : [];
    return html`<p>${mark(overridden.length ? "warning" : "ok")} The dry run passed: <code>${plan.to}</code> would be promoted in place of <code>${plan.from}</code>.</p>
      ${isFailover && !candidate ? html`<p>The leader makes its final choice when the replicas have stopped receiving.</p>` : nothing}
      ${overridden.length ? html`<p>You override:</p>${blockers(overridden.map(({ name, message }) => ({ name, message })))}` : nothing}
      ${expectedLoss(plan)}
      ${(plan.warnings ?? []).map((warning) => html`<p>${mark("warning")} ${warning}</p>`)}
      <p>${isFailover ? "Make sure that the old master is down or fenced: applications that still reach it would cause a split brain." : "Writes would pause briefly, and the other servers would be repointed."}</p>`;
  }

  const pollOperation = async () => {
    await sleep(PROGRESS_MS);
    const now = await send("GET", path).catch((e) => {
      // a rejected token must not be sent again, and a removed cluster has no outcome
      if ([401, 403, 404].includes(e.status)) {
        throw new Problem(0, e.message);
      }
      return null;
    });
    // publishing another master by hand removes the operation
    isSuperseded = Boolean(own && now && now.lastOperation?.id !== own.id);
    const last = now?.lastOperation;
    if (!isSuperseded && last?.id > (plan.lastOperation?.id ?? 0) && last.kind === kind && last.from === plan.from) {
      own = last;
    }
    const staleReason = !now ? "This node does not respond" : now.quorum ? "" : "This node has no quorum";
    const abortButton = own && own.phase !== "done" ? html`<p>${button("Abort…", null, () => abort(alias, kind))}</p>` : nothing;
    dialog.update({ progress: html`${abortButton} ${own ? timeline(own.timeline) : nothing} ${staleReason ? html`<p>${mark("warning")} ${staleReason}, so the progress may be out of date.</p>` : nothing}` });
  };

  // The request ends after 12 seconds, also if the operation is still running. Its outcome then comes from the timeline.
  async function start(reason) {
    // the operator gets what the dialog has shown; a failover chooses the best candidate once the replicas have stopped receiving
    const body = { candidate: isFailover ? candidate : plan.to, expected: plan.from, maxLostTransactions: isFailover ? plan.lostTransactions : undefined, reason, ...options() };
    let result;
    let failed;
    [own, isSuperseded] = [null, false];
    send("POST", path + "/" + kind, body, reason).then((response) => (result = response), (e) => (failed = e));
    while (unread.has(dialog) && !result) {
      await pollOperation();
      // without a response, or with 504, the operation may continue under this leader or the next
      if (failed && !(own && (failed.status === 0 || failed.status === 504))) {
        throw failed;
      } else if (failed && isSuperseded) {
        throw new Problem(409, "the " + kind + " was superseded by another change", own);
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
    title: (isFailover ? "Failover of " : "Switchover of ") + alias,
    label: "Start " + kind,
    form: () => html`<label>Candidate
        <select name="candidate" ?disabled=${isChecking} @change=${choose}>
          <option value="">The best one</option>
          ${monitoring.servers.filter((server) => server !== master).map((server) => html`<option ?selected=${server === candidate}>${server}</option>`)}
        </select>
      </label>
      <div id="plan" class="stack" role="status">${planned()}</div>
      ${ignoreOptions()}`,
    isReady: () => plan?.blockers.length === 0,
    isBlocked: () => plan?.blockers.length > 0,
    recheck,
    onConflict: dryRun,
    run: async ({ reason }) => {
      const result = await start(reason);
      return result && html`${lossOutcome(result.loss)} ${done(html`<code>${result.to}</code> is the master of ${alias}.`)} ${outcome(result)}
      ${(result.warnings ?? []).map((warning) => html`<p>${mark("warning")} ${warning}</p>`)} ${timeline(result.timeline)}`;
    },
  });
  dryRun();
}

export function abort(alias, kind) {
  openWithDryRun({
    title: "Abort the " + kind + " of " + alias,
    label: "Abort",
    method: "POST",
    path: clusterPath(alias) + "/abort",
    isUseful: ({ lastOperation }) => Boolean(lastOperation) && lastOperation.phase !== "done",
    body: (reason, { lastOperation }) => ({ expectedId: lastOperation.id, expectedPhase: lastOperation.phase }),
    describe: (result) => html`<p>${result.aborted ? "Aborted." : "No operation was running."}</p>
      ${result.problems.map((problem) => healthProblem(problem))}
      ${result.cooldownBegan ? html`<p>Automatic failover is in cooldown ${until(result.cooldownUntil)}.</p>` : nothing}`,
  });
}

// A rebuild can take hours, so the dialog ends when it has begun, and the cluster's view shows the progress.
export function rebuild({ alias, monitoring }, server) {
  const path = clusterPath(alias) + "/rebuild";
  const options = { server };
  let attempt = {}; // the newest dry run: its plan or problem, once it has ended

  async function dryRun(change) {
    const mine = (attempt = {});
    Object.assign(options, change);
    dialog.update();
    await sendDryRun("POST", path, { ...options, dryRun: true }).then((plan) => (mine.plan = plan), (problem) => (mine.problem = problem));
    dialog.update();
  }

  // The blockers stay visible meanwhile.
  async function recheck() {
    const mine = attempt;
    mine.plan = await sendDryRun("POST", path, { ...options, dryRun: true }).catch(() => mine.plan);
    dialog.update();
  }

  const choice = (label, name, byDefault, values) => html`<label>${label}
    <select name=${name} @change=${({ target }) => dryRun({ [name]: target.value || undefined })}>
      <option value="">${byDefault}</option>
      ${values.map((value) => html`<option>${value}</option>`)}
    </select>
  </label>`;

  function planned({ plan, problem }) {
    if (!plan) {
      return problem ? dryRunFailure(problem, () => dryRun()) : html`<p>Running a dry run…</p>`;
    } else if (plan.blockers.length) {
      return html`<p>${mark("warning")} The dry run found ${plural(plan.blockers.length, "blocker")}:</p>${blockers(plan.blockers)}`;
    }
    return html`<p>${mark("critical")} All data on <code>${server}</code> would be erased, and replaced by a copy of <code>${plan.donor}</code> (${plan.method}).</p>
      ${plan.errantTransactions && !options.discardErrant ? html`<p>Its errant transactions would be saved first: <code>${plan.errantTransactions}</code></p>` : nothing}
      ${plan.warnings.map((warning) => html`<p>${mark("warning")} ${warning}</p>`)}`;
  }

  const dialog = open({
    title: "Rebuild " + server,
    label: "Erase and rebuild",
    form: () => html`${choice("Donor", "donor", "The best one", monitoring.servers.filter((each) => each !== server))}
      ${choice("Method", "method", "The default", ["clone", "hook"])}
      <div id="plan" class="stack" role="status">${planned(attempt)}</div>
      ${options.discardSchemas || attempt.plan?.blockers.some(({ name }) => name === "unique-schemas")
        ? html`<label>Schemas to discard, separated by commas (--discard-schema)
            <input name="discardSchemas" @change=${({ target }) => dryRun({ discardSchemas: target.value.split(",").map((name) => name.trim()).filter(Boolean) })} />
          </label>`
        : nothing}
      <label class="check"><input type="checkbox" @change=${({ target }) => dryRun({ discardErrant: target.checked })} /> <span>Discard errant transactions without saving them (<code>--discard-errant</code>)</span></label>`,
    isReady: () => attempt.plan?.blockers.length === 0,
    isBlocked: () => attempt.plan?.blockers.length > 0,
    recheck,
    onConflict: dryRun,
    run: async ({ reason }) => {
      const { donor, method, errantTransactions } = attempt.plan;
      await send("POST", path, { ...options, donor, method, expectedErrant: errantTransactions }, reason);
      return done("The rebuild has begun. The cluster's view shows its progress.");
    },
  });
  dryRun();
}

export function abortRebuild(alias, server) {
  openWithDryRun({
    title: "Abort the rebuild of " + server,
    label: "Abort",
    method: "POST",
    path: clusterPath(alias) + "/abort",
    subject: { server },
    describe: (result) => html`<p>${result.aborted ? "Aborted." : "No rebuild was running."} ${result.rebuild?.incomplete ? "The server is incomplete until it is rebuilt again." : nothing}</p>`,
  });
}

export const acknowledge = (alias) => withCluster(alias, openAcknowledge);

function openAcknowledge({ alias, loss, conditions = [] }) {
  // this also ends lost-writes, which can stem from an earlier change than the last
  const lostWrites = conditions.filter((each) => each.name === "lost-writes").map((each) => html`<p>${mark(each.severity)} <code>${each.name}</code>: ${each.message}</p>`);
  openWithDryRun({
    title: "Acknowledge " + alias,
    intro: html`${lossOutcome(loss, "Last change of master:")} ${lostWrites}`,
    label: "Acknowledge",
    method: "POST",
    path: clusterPath(alias) + "/acknowledge",
    describe: (result) => html`${written(result, "Acknowledged.", "there was no cooldown, and no problem to acknowledge.")} ${readinessAfter(result)}`,
  });
}

const pausePath = (alias) => (alias ? clusterPath(alias) : "v1") + "/pause";
const maintenancePath = (alias, server) => clusterPath(alias) + "/maintenance/" + encodeURIComponent(server);

// alias is null for all clusters, here and in resume and submit.
export function pause(alias) {
  openWithDryRun({
    title: "Pause automatic failover of " + (alias ?? "all clusters"),
    label: "Pause",
    method: "PUT",
    path: pausePath(alias),
    hasDuration: true,
    body: (reason) => ({ reason }),
    describe: (result) => done(html`Paused ${until(result.cluster?.monitoring.ownPausedUntil ?? result.pausedUntil)}. Monitoring and publishing continue.`),
  });
}

export function resume(alias) {
  openWithDryRun({
    title: "Resume automatic failover of " + (alias ?? "all clusters"),
    label: "Resume",
    method: "DELETE",
    path: pausePath(alias),
    describe: (result) =>
      result.cluster?.monitoring.pausedUntil
        ? html`<p>${mark("warning")} ${alias} is still paused, because all clusters are. Resume them in the overview.</p>`
        : html`${written(result, "The pause has ended.", "there was no pause.")} ${readinessAfter(result)}`,
  });
}

export function beginMaintenance(alias, server) {
  openWithDryRun({
    title: "Maintenance of " + server,
    label: "Begin maintenance",
    method: "PUT",
    path: maintenancePath(alias, server),
    hasDuration: true,
    body: (reason) => ({ reason }),
    describe: (result) => html`${done(server + " is in maintenance.")} ${readinessAfter(result)}`,
  });
}

export function endMaintenance(alias, server) {
  openWithDryRun({
    title: "End the maintenance of " + server,
    label: "End maintenance",
    method: "DELETE",
    path: maintenancePath(alias, server),
    describe: (result) => html`${written(result, "The maintenance has ended.", "the server was not in maintenance.")} ${readinessAfter(result)}`,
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
      return html`${written(result, values.master + " is published.", values.master + " is published already.")} ${(result.warnings ?? []).map((warning) => html`<p>${mark("warning")} ${warning}</p>`)}`;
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

// The overview has not loaded the servers of a cluster, which some dialogs offer as choices.
function withCluster(alias, openDialog) {
  send("GET", clusterPath(alias)).then(openDialog, ({ message }) => {
    unread.add({ title: "Cannot load " + alias, result: html`<p>${message}</p>` });
    drawOutcomes();
  });
}

// The label and the dialog for each kind of the schema RemedyAction that the page can carry out.
const STEPS = {
  failover: ["Failover…", (alias, server) => withCluster(alias, (cluster) => reparent(cluster, "failover", server ?? undefined))],
  resume: ["Resume…", resume],
  "resume-all": ["Resume all…", () => resume(null)],
  acknowledge: ["Acknowledge…", acknowledge],
  "end-maintenance": ["End maintenance…", endMaintenance],
  abort: ["Abort…", (alias, server) => (server ? abortRebuild(alias, server) : abort(alias, "operation"))],
  rebuild: ["Rebuild…", (alias, server) => withCluster(alias, (cluster) => rebuild(cluster, server))],
};

// The button for the safe next step of a HealthProblem. A last resort never gets a button.
export function nextStep({ cluster, remedy: { action } }, overview) {
  const [label, openDialog] = STEPS[action?.kind] ?? [];
  const isForGroup = action?.kind === "resume-all";
  if (!label || !(cluster || isForGroup)) {
    return nothing;
  }
  const { denied } = overview.clusters.find((row) => !isForGroup && row.alias === cluster) ?? overview;
  return button(label, action.kind === "rebuild" ? overview.rebuildDenied : denied, () => openDialog(cluster, action.server), "primary");
}
