// The views of the whole group: sign-in, overview, history and nodes. They render the API's verdicts, and compute none.

import * as actions from "./actions.js";
import { html, nothing } from "./lit-html.js";
import { ago, button, change, clusterLink, command, deniedNote, duration, empty, healthProblem, ifCurrent, mark, namedMaster, plural, problemsLink, table, time, verdict } from "./parts.js";

const MAX_PAUSES = 3;
const MAX_WAITING = 10;
export const HISTORY_LIMIT = 50;
export const MAX_ROWS = 1000; // the limit of /v1/overview

export function signIn(problem, onToken) {
  const submit = (event) => {
    event.preventDefault();
    onToken(event.target.token.value.trim());
  };
  return html`<form class="card sign-in" @submit=${submit}>
    <h1>Sign in</h1>
    <p>This node requires a token. The browser keeps it until you close this tab, and sends it to this node only.</p>
    <label>Token <input name="token" type="password" required pattern="\\s*[!-~]+\\s*" autocomplete="off" autofocus /></label>
    ${problem ? html`<p class="critical" role="alert">${problem}</p>` : nothing}
    <button class="primary">Sign in</button>
    <p class="soft">Use a file <code>cli/*.token</code> that <code>heliograph init</code> has written, or ask an administrator to run:</p>
    ${command("heliograph token create on-call --role write")}
  </form>`;
}

export function headline(overview) {
  const { headline: { severity, text }, problems, problemCount, pauses } = overview.status;
  const more = pauses.length > MAX_PAUSES ? [plural(pauses.length - MAX_PAUSES, "more pause")] : [];
  return html`<section id="headline" class="problems ${problemCount ? severity : ""}" role="status">
    ${problemCount ? problems.map((each) => healthProblem(each, actions.nextStep(each, overview))) : ifCurrent(html`<div class="banner ok"><p class="title">${mark(severity)} ${text}</p></div>`)}
    ${problemCount > problems.length ? html`<p>${plural(problemCount - problems.length, "more problem")}, none of them worse. ${problemsLink}</p>` : nothing}
    ${[...pauses.slice(0, MAX_PAUSES), ...more].map((pause) => html`<p class="soft">${pause}</p>`)}
  </section>`;
}

// A column is left out if no row has a value for it.
const OPTIONAL_COLUMNS = [
  { title: "Health", style: "health", value: ({ health }) => health.severity && verdict(health) },
  { title: "Replicas", value: ({ replicas, replicating }) => ((replicating ?? replicas) === replicas ? replicas : `${replicating} of ${replicas} replicating`) },
  { title: "Lag", value: ({ lagSeconds }) => (lagSeconds === null ? null : duration(lagSeconds * 1000)) },
  { title: "Automatic failover", value: ({ failover }) => failover },
  { title: "Last changed", value: ({ changedAt }) => changedAt && ago(changedAt) },
];

const isUnconfirmed = ({ evidence }) => evidence === "last-known" || evidence === "unknown";

function clusterRow(cluster, columns) {
  const cell = (each) => html`<td data-centre=${each.dataCentre} data-state=${each.state} class=${isUnconfirmed(each) ? "unconfirmed" : nothing}>${namedMaster(each)}</td>`;
  return html`<tr data-cluster=${cluster.alias}>
    <th scope="row">${clusterLink(cluster.alias)}</th>
    <td class="master"><code>${cluster.master}</code></td>
    ${cluster.named.map(cell)} ${columns.map(({ style, value }) => html`<td class=${style ?? "number"}>${value(cluster)}</td>`)}
  </tr>`;
}

function pager({ matching, clusters }, { all, offset }, onFilter) {
  if (matching === clusters.length) {
    return nothing;
  }
  const end = offset + clusters.length;
  const count = (number) => number.toLocaleString("en");
  const show = (label, from) => button(label, null, () => onFilter({ all: true, offset: from }), "small");
  return html`<div id="pager" class="bar">
    ${clusters.length ? html`<p class="soft">Clusters ${count(offset + 1)} to ${count(end)} of ${count(matching)}. Problems come first.</p>` : nothing}
    ${all ? nothing : show(matching > MAX_ROWS ? "Show " + count(MAX_ROWS) : "Show all", 0)}
    ${all && offset ? show("Previous", Math.max(0, offset - MAX_ROWS)) : nothing} ${all && end < matching ? show("Next", end) : nothing}
  </div>`;
}

function clusterTable(overview, filter, onFilter) {
  const { matching, clusters } = overview;
  if (!matching) {
    const title = filter.problems ? "No cluster with a problem matches" : "No cluster matches";
    const hints = ["The search looks at aliases, and at the addresses of masters, old masters and monitored replicas.", ...(filter.problems ? ['Turn "Only problems" off to search all clusters.'] : [])];
    return filter.search ? empty(title, ...hints) : empty("No cluster has a problem");
  }
  const columns = OPTIONAL_COLUMNS.filter(({ value }) => clusters.some((cluster) => value(cluster) !== null));
  // a data centre that does not respond is marked once, and not in each row
  const dataCentres = (clusters[0]?.named ?? []).map(({ dataCentre }, i) => "Master in " + dataCentre + (clusters.every(({ named }) => isUnconfirmed(named[i])) ? ", last known" : ""));
  const titles = ["Cluster", "Master", ...dataCentres, ...columns.map(({ title }) => title)];
  return html`${pager(overview, filter, onFilter)} ${table("Clusters", titles, clusters.map((cluster) => clusterRow(cluster, columns)))}`;
}

function waitingClusters({ waiting, waitingCount }) {
  if (!waitingCount) {
    return nothing;
  }
  const more = waitingCount - Math.min(waiting.length, MAX_WAITING);
  return html`<section id="waiting" class="card">
    <h2>${plural(waitingCount, "cluster")} without a first master</h2>
    <p>${waiting.slice(0, MAX_WAITING).join(", ")}${more ? " and " + more.toLocaleString("en") + " more" : ""}: no keys are published yet.</p>
    ${command("heliograph publish " + waiting[0] + " MASTER")}
  </section>`;
}

function summary({ status: { nodes }, lastChange }) {
  const leader = nodes.find((node) => node.role === "leader" && node.hasQuorum)?.id ?? nodes.find((node) => node.hasQuorum)?.leader?.id;
  const responding = nodes.filter((node) => node.reachable).length;
  return html`<dl id="summary">
    <div class="card"><dt>Leader</dt><dd><a href="#/nodes">${leader ?? "none that this node reaches"}</a> <span class="soft">· ${responding} of ${plural(nodes.length, "node")} responding</span></dd></div>
    <div class="card">
      <dt>Last change of master</dt>
      <dd>${lastChange ? html`${clusterLink(lastChange.cluster)} → <code>${lastChange.to}</code> <span class="soft">· ${lastChange.kind}, ${ago(lastChange.time)}</span>` : "none yet"}</dd>
    </div>
  </dl>`;
}

// filter: search, problems, all and offset, as in the URL. onFilter(change) replaces some of them.
export function overviewView({ status, overview }, filter, onFilter) {
  const { total, matching, denied, pausedUntil } = overview;
  if (!total && !overview.waitingCount && !filter.search) {
    return html`${status.headline.severity === "ok" ? nothing : headline(overview)} ${ifCurrent(summary(overview))}
      <h1>Clusters</h1>
      ${empty("No clusters yet", "Register the first one, with its master and replicas:", command("heliograph cluster add orders db1:3306 --server db2:3306 --server db3:3306"))}`;
  }
  return html`${headline(overview)} ${ifCurrent(summary(overview))}
    <div class="bar">
      <h1>Clusters <span id="count" class="soft">${matching === total ? "" : matching.toLocaleString("en") + " of "}${total.toLocaleString("en")}</span></h1>
      <input id="search" type="search" aria-label="Search clusters" placeholder="Search aliases and servers" spellcheck="false" .value=${filter.search} @input=${({ target }) => onFilter({ search: target.value })} />
      <label class="check"><input name="problems" type="checkbox" .checked=${filter.problems} @change=${({ target }) => onFilter({ problems: target.checked })} /> Only problems</label>
      ${pausedUntil ? button("Resume all…", denied, () => actions.resume(null)) : overview.monitored ? button("Pause all…", denied, () => actions.pause(null)) : nothing}
      ${button("Submit all…", denied, () => actions.submit(null))}
    </div>
    ${deniedNote(denied)} ${matching || !overview.waitingCount ? clusterTable(overview, filter, onFilter) : nothing} ${waitingClusters(overview)}`;
}

export function historyView({ history }, alias) {
  return html`<div class="bar">
      <h1>History${alias ? html` of ${clusterLink(alias)}` : nothing}</h1>
      ${alias ? html`<a href="#/history">All clusters</a>` : nothing}
    </div>
    ${history.length ? html`<ol class="plain">${history.map(change)}</ol>` : empty("No change of master is on record", "Each switchover, failover and published master appears here with its timeline.")}
    ${history.length === HISTORY_LIMIT ? html`<p class="soft">These are the newest ${HISTORY_LIMIT}. For older ones, run ${command("heliograph history" + (alias ? " " + alias : "") + " --limit 1000")}</p>` : nothing}`;
}

function storeItem(store, severity) {
  const facts = [
    store.type,
    store.pending && store.pending.toLocaleString("en") + " pending for " + duration(store.lagSeconds * 1000),
    store.drifted && store.drifted.toLocaleString("en") + " drifted",
  ];
  return html`<li data-store=${store.name}>
    <strong>${store.name}</strong> ${verdict({ severity, state: store.state })}
    <p class="soft">${facts.filter(Boolean).join(" · ")}</p>
    ${store.lastError ? html`<p class="soft">${store.lastError}</p>` : nothing}
  </li>`;
}

function nodeCard(node, { severity, stores } = { stores: {} }, denied) {
  const title = (state) => html`<h2>${mark(severity)} ${node.id} <span class="soft">${state}</span></h2>`;
  if (!node.reachable) {
    return html`<article class="card" data-node=${node.id}>${title("does not respond")}</article>`;
  }
  const isLeader = node.role === "leader" && node.hasQuorum;
  return html`<article class="card ${isLeader ? "leading" : ""}" data-node=${node.id}>
    <div class="bar">${title(node.role)} ${isLeader ? nothing : button("Make leader…", denied, () => actions.transferLeadership(node.id), "small")}</div>
    ${node.hasQuorum ? nothing : html`<p>No quorum since ${time(node.asOf)}</p>`}
    ${node.standingNote ? html`<p>${node.standingNote}</p>` : nothing}
    <p class="soft">version ${node.version} · term ${node.term} · applied ${node.lastApplied} · snapshot ${node.snapshotIndex}${node.delivering ? "" : " · catching up"}</p>
    <ul class="plain stores">${node.stores.map((store) => storeItem(store, stores[store.name]))}</ul>
  </article>`;
}

export function nodesView({ status, overview }) {
  return html`${status.problemCount ? headline(overview) : nothing}
    <h1>Nodes</h1>
    ${deniedNote(overview.denied)}
    <div class="cards">${status.nodes.map((node) => nodeCard(node, overview.nodes.find((each) => each.id === node.id), overview.denied))}</div>`;
}
