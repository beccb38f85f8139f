// The view of one cluster: what each data centre names, and its problems, readiness, replication topology, published keys and history.

import * as actions from "./actions.js";
import { html, nothing, render, svg } from "./lit-html.js";
import { blockers, button, change, deniedNote, duration, healthProblem, lossOutcome, mark, namedMaster, outcome, table, time, timeline, until, verdict } from "./parts.js";

export const RECENT_CHANGES = 3;

// The master is in tier 0, and each replica one tier below its source.
function tierOf(server, topology, path = []) {
  if (server.server === topology.master) {
    return 0;
  }
  const source = topology.servers.find((each) => each.server === server.source && !path.includes(each));
  return source ? tierOf(source, topology, [...path, server]) + 1 : 1;
}

function serverCard(server, topology, denied, rebuildDenied) {
  const isMaster = server.server === topology.master;
  const maintenance = topology.monitoring.maintenance.find((each) => each.server === server.server);
  const hasReplicaActions = !isMaster && topology.monitoring.kind === "mysql" && !topology.rebuilds.some((each) => each.server === server.server && each.running);
  const promotion = topology.problems.some((each) => each.name === "dead-master") ? "failover" : "switchover";
  const facts = [
    ["Source", server.source && html`<code>${server.source}</code>`],
    ["Version", server.version && html`<span title=${server.version}>${server.version.match(/^[\d.]*(-MariaDB)?/)[0]}</span>`],
    [topology.monitoring.kind === "mysql" ? "GTID" : "WAL", server.position && html`<code>${server.position}</code>`],
    ["Lag", !isMaster && server.lagSeconds !== null && duration(server.lagSeconds * 1000)],
    ["Semi-sync", server.semiSync],
    ["Serves reads", server.servesReads ? "yes" : server.readBlocker && `no: ${server.readBlocker}`],
    ["Errant", server.errantTransactions ? html`<code>${server.errantTransactions}</code>` : !isMaster && server.position && server.errantTransactions === null && topology.monitoring.kind === "mysql" && "unknown"],
    ["Maintenance", maintenance && html`${until(maintenance.until)} ${maintenance.reason}`],
    // a fault is explained once, above the diagram
    ["Blocker", !server.problem && !maintenance && server.blocker],
  ];
  return html`<article class="card server ${isMaster ? "leading" : ""}" data-server=${server.server} data-source=${server.source ?? nothing} data-receiving=${server.receiving}>
    <div class="bar">
      <h4><code>${server.server}</code></h4>
      <p><strong>${isMaster ? "Master" : "Replica"}</strong> ${server.state} ${server.problem ? verdict(server.problem) : nothing}</p>
    </div>
    <dl>${facts.filter(([, value]) => value).map(([name, value]) => html`<div><dt>${name}</dt> <dd>${value}</dd></div>`)}</dl>
    <div class="bar">
      ${maintenance
        ? button("End maintenance…", denied, () => actions.endMaintenance(topology.alias, server.server), "small")
        : button("Maintenance…", denied, () => actions.beginMaintenance(topology.alias, server.server), "small")}
      ${hasReplicaActions ? button("Promote…", denied, () => actions.reparent(topology, promotion, server.server), "small") : nothing}
      ${hasReplicaActions ? button("Rebuild…", rebuildDenied, () => actions.rebuild(topology, server.server), "small") : nothing}
      ${topology.monitoring.prefer.includes(server.server) ? html`<span class="tag">preferred</span>` : nothing}
      ${topology.monitoring.noPromote.includes(server.server) ? html`<span class="tag excluded">never promoted</span>` : nothing}
    </div>
  </article>`;
}

function diagram(topology, denied, rebuildDenied) {
  const tierCount = Math.max(...topology.servers.map((server) => tierOf(server, topology))) + 1;
  const dataCentres = [...new Set(topology.servers.map((server) => server.dataCentre))].sort();
  const tier = (dataCentre, number) => topology.servers.filter((server) => server.dataCentre === dataCentre && tierOf(server, topology) === number);
  return html`<div class="diagram" .style=${"--tiers: " + tierCount}>
    ${dataCentres.map(
      (name) => html`<div class="data-centre">
        <h3>${name ?? "Data centre not declared"}</h3>
        ${Array.from({ length: tierCount }, (none, number) => html`<div class="tier">${tier(name, number).map((server) => serverCard(server, topology, denied, rebuildDenied))}</div>`)}
      </div>`
    )}
    <svg aria-hidden="true"></svg>
  </div>`;
}

// Draws an arrow from each source to its replica. Call it after the browser has the cards, and when the window is resized.
export function drawArrows() {
  const canvas = document.querySelector(".diagram svg");
  if (!canvas) {
    return;
  }
  const origin = canvas.getBoundingClientRect();
  const cards = [...document.querySelectorAll(".diagram .server")];
  const centre = (box) => box.left + box.width / 2 - origin.left;
  const arrows = cards.map((card) => {
    const from = cards.find((each) => each.dataset.server === card.dataset.source)?.getBoundingClientRect();
    const to = card.getBoundingClientRect();
    if (!from || from.bottom > to.top) {
      return nothing;
    }
    const top = to.top - origin.top;
    const line = `M${centre(from)},${from.bottom - origin.top} V${top - 14} H${centre(to)} V${top - 2}`;
    return svg`<path class=${card.dataset.receiving === "true" ? "receiving" : "stopped"} d=${line} /><path d="M${centre(to) - 5},${top - 9} l5,7 l5,-7" />`;
  });
  render(arrows, canvas);
}

function probes(topology) {
  const nodes = [...new Set(topology.servers.flatMap((server) => Object.keys(server.probes)))];
  const cell = (probe) => html`<td>
    ${probe ? (probe.state === "reachable" ? (probe.writable ? "writable" : "read-only") : probe.state.replace("_", " ")) : "not probed"}
    ${probe ? html`<span class="soft">for ${duration(probe.sinceMillis)}</span><p class="soft">${probe.note}</p>` : nothing}
  </td>`;
  const rows = topology.servers.map((server) => html`<tr><th scope="row"><code>${server.server}</code></th>${nodes.map((node) => cell(server.probes[node]))}</tr>`);
  return html`<details><summary>What each node sees</summary>${table("Probes", ["Server", ...nodes], rows)}</details>`;
}

function readiness(overview, row, { alias, monitoring, readiness, failover, conditions }) {
  const { ownPausedUntil, cooldownUntil } = monitoring;
  const would = readiness?.automatic ? "The leader would" : "If it were on, the leader would";
  const isBlockedBy = (name) => readiness?.blockers?.some((blocker) => blocker.name === name);
  // a condition can quote the blocker
  const withoutRepetition = (blocker) => (conditions.some((each) => each.message.includes(blocker.message)) ? { name: blocker.name, message: "see above" } : blocker);
  return html`<section id="readiness" class="card">
    <div class="bar">
      <h2>Automatic failover <span class="soft">${failover ?? "off"}</span></h2>
      ${cooldownUntil ? button("Acknowledge…", row.denied, () => actions.acknowledge(alias), "small") : nothing}
      ${overview.pausedUntil ? button("Resume all…", overview.denied, () => actions.resume(null), "small") : nothing}
      ${ownPausedUntil ? button("Resume…", row.denied, () => actions.resume(alias), "small") : button("Pause…", row.denied, () => actions.pause(alias), "small")}
    </div>
    ${overview.pausedUntil ? html`<p>All clusters are paused ${until(overview.pausedUntil)}.</p>` : nothing}
    ${ownPausedUntil ? html`<p>This cluster is paused ${until(ownPausedUntil)}.</p>` : nothing}
    ${cooldownUntil && !isBlockedBy("cooldown") ? html`<p>In cooldown ${until(cooldownUntil)}.</p>` : nothing}
    ${monitoring.autoRebuild ? html`<p>Automatic rebuild is on.</p>` : nothing}
    ${!readiness
      ? html`<p>This node has no assessment.</p>`
      : readiness.ready
        ? html`<p>
              ${would} promote <code>${readiness.candidate}</code>${readiness.reason ? ": " + readiness.reason : ""}. Worst-case data loss:
              ${readiness.worstCaseLossMillis ? duration(readiness.worstCaseLossMillis) : readiness.worstCaseLossMillis === 0 ? "none" : "unbounded"}.
            </p>
            ${readiness.warnings.map((warning) => html`<p>${mark(null)} ${warning}</p>`)}`
        : html`${readiness.automatic ? nothing : html`<p>If it were on, it would be blocked by:</p>`}${blockers(readiness.blockers.map(withoutRepetition))}`}
    ${readiness?.note ? html`<p class="soft">Note: ${readiness.note}.</p>` : nothing}
  </section>`;
}

// A switchover or failover that the history does not show: one that is running, or that ended without a new master.
function operation({ alias, lastOperation: last }, denied) {
  const isRunning = last && last.phase !== "done";
  const has = (type) => last?.timeline.some((step) => step.type === type);
  const key = "heliograph-dismissed/" + alias;
  if (!isRunning && (!has("aborted") || last.to !== last.from || localStorage.getItem(key) === String(last.id))) {
    return nothing;
  }
  const dismiss = () => {
    localStorage.setItem(key, last.id);
    dispatchEvent(new Event("outcomes"));
  };
  const title = isRunning ? `Running ${last.kind}: ${has("aborted") ? "rolling back" : last.phase}` : `The ${last.kind} was ${has("rolled-back") ? "rolled back" : "aborted"}`;
  return html`<section id="operation" class="card">
    <div class="bar">
      <h2>${title}</h2>
      ${isRunning ? button("Abort…", denied, () => actions.abort(alias, last.kind), "small") : button("Dismiss", null, dismiss, "small")}
    </div>
    <p class="soft">${last.timeline.length ? html`${time(last.timeline[0].time)} · ` : nothing}${last.reason}</p>
    ${last.phase === "repointing" && last.to !== last.from ? html`<p><code>${last.to}</code> has been promoted, and the other servers are being repointed.</p>` : nothing}
    ${lossOutcome(last.loss)} ${outcome(last)} ${timeline(last.timeline)}
  </section>`;
}

function copyProgress({ bytes, totalBytes, percent }) {
  const size = (count) => Math.floor(count / 2 ** 20).toLocaleString("en") + " MiB";
  return html`<p><progress aria-label="Copied" max="100" value=${totalBytes ? percent : nothing}></progress> ${size(bytes)}${totalBytes ? ` of ${size(totalBytes)}, ${percent} %` : ""}</p>`;
}

// One that has ended is folded, and stays, because its timeline names the file with the errant transactions.
function rebuild(alias, each, denied) {
  const title = `Rebuild of ${each.server}: ${each.phase}`;
  const steps = html`<p class="soft">${time(each.timeline[0].time)} · from <code>${each.donor}</code> · ${each.method}</p>${timeline(each.timeline)}`;
  if (!each.running) {
    return html`<details data-rebuild=${each.server}><summary>${title}</summary>${steps}</details>`;
  }
  return html`<section class="card" data-rebuild=${each.server}>
    <div class="bar">
      <h2>${title}</h2>
      ${button("Abort…", denied, () => actions.abortRebuild(alias, each.server), "small")}
    </div>
    ${each.phase === "copying" ? copyProgress(each) : nothing} ${steps}
  </section>`;
}

function conditions({ withdrawn, blank, severity, problems }, overview) {
  const withdrawal = withdrawn ? html`<p>The master is withdrawn. The keys ${blank ? "are empty" : "still name it"} until a master is published.</p>` : nothing;
  return problems.length ? html`<section id="condition" class="problems ${severity}" role="status">${problems.map((each) => healthProblem(each, actions.nextStep(each, overview)))} ${withdrawal}</section>` : nothing;
}

const EVIDENCE = { confirmed: "confirmed by", read: "read from", "last-known": "last known value of", unknown: "no value known for" };

function namedMasters({ named }) {
  const card = (each) => html`<li class="card ${each.severity}" data-centre=${each.dataCentre} data-state=${each.state}>
    <p><strong>${each.dataCentre}</strong> ${each.state === "old" ? "has an old master" : nothing}</p>
    <p class="value">${namedMaster(each)}</p>
    <p class="soft">${EVIDENCE[each.evidence]} ${each.node}/${each.store}${each.state === "old" && each.since ? html`, stale since ${time(each.since)}` : nothing}</p>
  </li>`;
  return html`<ul id="named" aria-label="The master in each data centre">${named.map(card)}</ul>`;
}

function keys(cluster, row) {
  const entries = cluster.entries.map((entry) => html`<tr><td><code>${entry.key}</code></td><td><code>${entry.value}</code></td></tr>`);
  return html`<div class="bar">
      <h2>Published keys</h2>
      ${cluster.problems.some((each) => ["publish-rejected", "lost-writes", "rebuild-stalled"].includes(each.name)) ? button("Acknowledge…", row.denied, () => actions.acknowledge(row.alias), "small") : nothing}
      ${button("Publish another master…", row.denied, () => actions.publish(row), "small")} ${button("Submit…", row.denied, () => actions.submit(row.alias), "small")}
    </div>
    ${table("Keys", ["Key", "Value"], entries)}`;
}

// All that is said about the servers comes from one response, the topology, so that no verdict contradicts another.
export function clusterView({ overview, cluster, topology: servers, history }) {
  const row = overview.clusters[0];
  const topology = servers && { ...servers, alias: row.alias };
  const canReparent = topology?.monitoring.kind === "mysql";
  const { health } = topology ?? row;
  const { loss } = topology ?? cluster;
  const isAutomated = canReparent && ["autoFailover", "autoRebuild", "pausedUntil", "cooldownUntil"].some((setting) => topology.monitoring[setting]);
  const rebuilds = (areRunning) => topology.rebuilds.filter((each) => each.running === areRunning).map((each) => rebuild(row.alias, each, row.denied));
  return html`<div class="bar">
      <h1>${row.alias} <span class="soft">master <code>${row.master}</code></span> ${health.severity ? verdict(health) : nothing}</h1>
      ${canReparent ? html`<div class="bar">${button("Switchover…", row.denied, () => actions.reparent(topology, "switchover"))} ${button("Failover…", row.denied, () => actions.reparent(topology, "failover"))}</div>` : nothing}
    </div>
    ${loss ? html`<section id="loss">${lossOutcome(loss, "Last change of master:")}</section>` : nothing}
    ${deniedNote(row.denied)} ${namedMasters(row)} ${conditions(topology ?? cluster, overview)}
    ${topology
      ? html`${operation(topology, row.denied)} ${rebuilds(true)} ${isAutomated ? readiness(overview, row, topology) : nothing}
          <h2>Replication</h2>
          ${canReparent && !row.denied && overview.rebuildDenied ? html`<p class="soft denied">Rebuild is disabled: ${overview.rebuildDenied}.</p>` : nothing}
          ${diagram(topology, row.denied, overview.rebuildDenied)} ${probes(topology)} ${rebuilds(false)}
          ${canReparent && !isAutomated ? html`<details><summary>Failover readiness</summary>${readiness(overview, row, topology)}</details>` : nothing}`
      : nothing}
    ${keys(cluster, row)}
    <div class="bar">
      <h2>History</h2>
      ${history.length === RECENT_CHANGES ? html`<a href="#/history?cluster=${encodeURIComponent(row.alias)}">All changes of ${row.alias}</a>` : nothing}
    </div>
    ${history.length ? html`<ol class="plain">${history.map(change)}</ol>` : html`<p class="soft">${row.changedAt ? html`The master last changed at ${time(row.changedAt)}. That change is no longer on record.` : "The master has not changed yet."}</p>`}`;
}
