// The views of the whole group: sign-in, overview, history and nodes. They render the API's verdicts, and compute none.

import * as actions from "./actions.js";
import { html, nothing } from "./lit-html.js";
import { button, change, clusterLink, command, deniedNote, duration, empty, healthProblem, mark, plural, table, time, verdict } from "./parts.js";

const MAX_PAUSES = 3;
const MAX_WAITING = 10;
export const HISTORY_LIMIT = 50;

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

export function headline({ headline: { severity, text }, problems, problemCount, pauses }) {
  const more = pauses.length > MAX_PAUSES ? [plural(pauses.length - MAX_PAUSES, "more pause")] : [];
  return html`<section id="headline" class="problems ${severity}" role="status">
    ${problemCount ? problems.map(healthProblem) : html`<div class="banner ok"><p class="title">${mark(severity)} ${text}</p></div>`}
    ${problemCount > problems.length ? html`<p>${plural(problemCount - problems.length, "more problem")}, none of them worse.</p>` : nothing}
    ${[...pauses.slice(0, MAX_PAUSES), ...more].map((pause) => html`<p class="soft">${pause}</p>`)}
  </section>`;
}

function clusterRow(cluster) {
  return html`<tr data-cluster=${cluster.alias}>
    <th scope="row">${clusterLink(cluster.alias)}</th>
    <td>${verdict(cluster.health)}</td>
    <td data-label="Master"><code>${cluster.master}</code></td>
    <td data-label="Replicas" class="number">${(cluster.replicating ?? cluster.replicas) === cluster.replicas ? (cluster.replicas ?? "–") : `${cluster.replicating} of ${cluster.replicas} replicating`}</td>
    <td data-label="Lag" class="number">${cluster.lagSeconds === null ? "–" : duration(cluster.lagSeconds * 1000)}</td>
    <td data-label="Failover">${verdict(cluster.failover)}</td>
    ${cluster.delivery.map((node) => html`<td data-label=${node.node} data-node=${node.node}>${verdict(node)}</td>`)}
  </tr>`;
}

function clusterTable({ matching, clusters, nodes }) {
  if (!matching) {
    return empty("No cluster matches", "The search looks at aliases, and at the addresses of masters and monitored replicas.");
  }
  const columns = ["Cluster", "Health", "Master", "Replicas", "Lag", "Automatic failover", ...nodes.map((node) => "Keys in " + node.id)];
  return html`${table("Clusters", columns, clusters.map(clusterRow))}
  ${matching > clusters.length ? html`<p class="soft">${plural(matching - clusters.length, "more cluster")}. Problems come first; search to find the others.</p>` : nothing}`;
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

export function overviewView({ status, overview }, search, onSearch) {
  const { total, matching, denied, pausedUntil } = overview;
  if (!total && !overview.waitingCount && !search) {
    return html`${status.headline.severity === "ok" ? nothing : headline(status)}
      <h1>Clusters</h1>
      ${empty("No clusters yet", "Register the first one, with its master and replicas:", command("heliograph cluster add orders db1:3306 --server db2:3306 --server db3:3306"))}`;
  }
  return html`${headline(status)}
    <div class="bar">
      <h1>Clusters <span id="count" class="soft">${matching === total ? "" : matching.toLocaleString("en") + " of "}${total.toLocaleString("en")}</span></h1>
      <input id="search" type="search" aria-label="Search clusters" placeholder="Search aliases and servers" spellcheck="false" .value=${search} @input=${(event) => onSearch(event.target.value)} />
      ${pausedUntil ? button("Resume all…", denied, () => actions.resume(null)) : button("Pause all…", denied, () => actions.pause(null))}
      ${button("Submit all…", denied, () => actions.submit(null))}
    </div>
    ${deniedNote(denied)} ${matching || !overview.waitingCount ? clusterTable(overview) : nothing} ${waitingClusters(overview)}`;
}

export function historyView({ history }, alias) {
  return html`<div class="bar">
      <h1>History${alias ? html` of ${clusterLink(alias)}` : nothing}</h1>
      ${alias ? html`<a href="#/history">All clusters</a>` : nothing}
    </div>
    ${history.length ? html`<ol class="plain">${history.map(change)}</ol>` : empty("No master has changed yet", "Each switchover, failover and published master appears here with its timeline.")}
    ${history.length === HISTORY_LIMIT ? html`<p class="soft">These are the newest ${HISTORY_LIMIT}. For older ones, run ${command("heliograph history" + (alias ? " " + alias : ""))}</p>` : nothing}`;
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
  return html`${status.problemCount ? headline(status) : nothing}
    <h1>Nodes</h1>
    ${deniedNote(overview.denied)}
    <div class="cards">${status.nodes.map((node) => nodeCard(node, overview.nodes.find((each) => each.id === node.id), overview.denied))}</div>`;
}
