// Builds the page's elements. Values are inserted as text, never as HTML, because operators and stores can write anything.

// Classes of the marks and of the headline, by severity.
export const KINDS = { ok: "good", warning: "late", critical: "bad" };
const MARKS = { warning: { mark: "◆", kind: "odd" }, critical: { mark: "■", kind: "down" } };
const MAX_ROWS = 200;
const MAX_HISTORY = 30;
// Clusters with more trouble come first; an outdated store counts 2.
const TROUBLE = { warning: 1, critical: 3 };

export function el(tag, attributes = {}, ...children) {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name === "onclick") {
      node.addEventListener("click", value);
    } else if (value !== undefined && value !== false) {
      node.setAttribute(name, value === true ? "" : String(value));
    }
  }
  node.append(...children.filter((child) => child !== null && child !== undefined).map((child) => (child instanceof Node ? child : shown(child))));
  return node;
}

// Replaces control characters and those that change the direction of text.
export function shown(value) {
  return String(value).replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, "\ufffd");
}

export function revision(value) {
  if (!value) {
    return "–";
  }
  const epoch = Math.floor(value / 2 ** 40);
  return epoch + ":" + (value % 2 ** 40);
}

function seconds(value) {
  if (value < 10) {
    return value.toFixed(1) + " s";
  }
  return value < 120 ? Math.round(value) + " s" : value < 7200 ? Math.round(value / 60) + " min" : Math.round(value / 3600) + " h";
}

// Each state has its own shape and word; colour is not needed to tell them apart.
export function storeState(store) {
  switch (store.state) {
    case "down":
      return { mark: "■", word: "down", kind: "down" };
    case "parked":
      return { mark: "◆", word: "parked", kind: "odd" };
    case "fenced":
      return { mark: "◆", word: "fenced", kind: "odd" };
    default:
      if (store.pending > 0) {
        return { mark: "▲", word: store.pending + " pending", kind: "late" };
      }
      return store.drifted > 0 ? { mark: "◆", word: store.drifted + " drifted", kind: "odd" } : { mark: "●", word: "up", kind: "up" };
  }
}

function mark(state) {
  return el("span", { class: state.kind, "aria-hidden": "true" }, state.mark);
}

function storeLine(store) {
  const state = storeState(store);
  const late = store.pending > 0 && store.lagSeconds > 0 ? ", " + seconds(store.lagSeconds) : "";
  return el(
    "li",
    { "data-store": store.name, "data-state": store.state },
    mark(state),
    el("span", { class: "name" }, store.name, el("span", { class: "none" }, store.name === store.type ? "" : "  " + store.type)),
    el("span", { class: "how " + state.kind }, state.word + late),
    store.lastError ? el("span", { class: "why" }, store.lastError) : null
  );
}

export function centres(nodes, actions) {
  return nodes.map((node) => {
    if (!node.reachable) {
      return el(
        "article",
        { class: "card unreachable", "data-node": node.id },
        el("div", { class: "card-head" }, el("h3", {}, node.id), el("span", { class: "role down" }, "■ does not respond"))
      );
    }
    const leads = node.role === "leader" && node.hasQuorum;
    const role = leads ? "leads" : node.hasQuorum ? node.role : node.role + ", no quorum since " + new Date(node.asOf).toLocaleTimeString();
    return el(
      "article",
      { class: "card" + (leads ? " leads" : ""), "data-node": node.id, "data-role": node.role },
      el(
        "div",
        { class: "card-head" },
        el("h3", {}, node.id),
        el("span", { class: "role" + (node.hasQuorum ? "" : " down") }, role),
        leads ? null : el("button", { type: "button", class: "quiet small", "data-key": "lead " + node.id, onclick: () => actions.lead(node.id) }, "Make leader…")
      ),
      el(
        "p",
        { class: "facts" },
        el("span", {}, "term " + node.term),
        el("span", {}, "applied " + node.lastApplied),
        el("span", {}, "snapshot " + node.snapshotIndex),
        el("span", {}, node.delivering ? "delivering" : "catching up")
      ),
      el("ul", { class: "stores" }, ...node.stores.map(storeLine))
    );
  });
}

// Pending write sets by head key, for each node and store.
function pendingByHead(pending) {
  const byNode = new Map();
  for (const node of pending.filter((each) => each.reachable)) {
    const stores = new Map();
    for (const [store, heads] of Object.entries(node.stores ?? {})) {
      stores.set(store, new Map(heads.map((head) => [head.head, head])));
    }
    byNode.set(node.id, { stores, truncated: node.truncated ?? [] });
  }
  return byNode;
}

// Whether the node has not applied this revision yet.
function isAhead(revision, node) {
  return Math.floor(revision / 2 ** 40) === node.epoch && revision % 2 ** 40 > node.lastApplied;
}

// The master that a store still has at an older revision. The history is ordered newest first.
function heldMaster(cluster, revision, history) {
  const missed = history.filter((change) => change.cluster === cluster.alias && change.revision > revision);
  return missed.length ? "still names " + missed[missed.length - 1].from : "";
}

function cell(cluster, node, pending, history) {
  if (!node.reachable) {
    return { trouble: 1, node: el("td", { class: "cell" }, el("span", { class: "none" }, "? unknown")) };
  }
  if (isAhead(cluster.revision, node)) {
    return { trouble: 2, node: el("td", { class: "cell" }, mark({ mark: "▲", kind: "late" }), " ", el("span", { class: "late" }, "not applied yet")) };
  }
  const head = cluster.entries.length ? cluster.entries[0].key : "";
  const known = pending.get(node.id);
  const lines = [];
  let trouble = 0;
  let current = 0;
  for (const store of node.stores) {
    const late = known?.stores.get(store.name)?.get(head);
    if (late) {
      const state = store.state === "up" ? { mark: "▲", word: "pending", kind: "late" } : storeState(store);
      const holds = late.delivered ? heldMaster(cluster, late.delivered, history) || "holds " + revision(late.delivered) : "";
      const since = store.lagSeconds > 0 ? ", " + seconds(store.lagSeconds) : "";
      lines.push(
        el("div", {}, mark(state), " " + store.name + " ", el("span", { class: state.kind }, state.word + since), " ", el("span", { class: "revision" }, holds)),
        store.lastError ? el("div", { class: "why", title: shown(store.lastError) }, store.lastError) : null
      );
      trouble = 2;
    } else if (!known?.stores.has(store.name) || known.truncated.includes(store.name)) {
      // no list for this store, or an incomplete one: the store may or may not be current
      lines.push(el("div", {}, el("span", { class: "none" }, "? " + store.name + " unknown")));
      trouble = Math.max(trouble, 1);
    } else {
      current += 1;
    }
  }
  const good = el("div", {}, el("span", { class: "up", "aria-hidden": "true" }, "● "), lines.length ? current + " current" : "current");
  return { trouble, node: el("td", { class: "cell" }, ...lines, current || !lines.length ? good : null) };
}

// The condition of a monitored cluster, if it has one.
function condition(cluster) {
  const name = cluster.condition && cluster.condition !== "none" ? cluster.condition : "";
  const words = [name, cluster.proposal ? "new master " + cluster.proposal : "", cluster.blank ? "keys are empty" : ""].filter((word) => word);
  const message = cluster.message ? ": " + cluster.message : "";
  const sign = MARKS[cluster.severity];
  return words.length ? [el("div", { class: "why" }, sign ? mark(sign) : null, " " + words.join(", ") + message)] : [];
}

// The latest successful probe of a server by any node; otherwise any probe.
function newest(server) {
  const all = Object.values(server.probes);
  const successful = all.filter((each) => each.state === "reachable").sort((a, b) => a.ageMillis - b.ageMillis);
  return successful[0] ?? all[0] ?? { state: "not_probed", note: "" };
}

// The mark and label of a server: its role, its replication lag, or the blocker of its promotion.
function serverState(server, topology) {
  const probe = newest(server);
  if (server.server === topology.master) {
    const isDead = probe.state === "unreachable";
    return isDead ? { mark: "■", kind: "down", text: "master, unreachable" } : probe.writable ? { mark: "●", kind: "up", text: "master" } : { mark: "◆", kind: "odd", text: "master, " + (probe.state === "reachable" ? "read-only" : probe.state === "failed" ? "probe failed: " + probe.note : "not probed") };
  }
  if (!server.eligible) {
    return { mark: probe.state === "unreachable" ? "■" : "◆", kind: probe.state === "unreachable" ? "down" : "odd", text: server.blocker || "not probed yet" };
  }
  return { mark: "●", kind: "up", text: server.lagSeconds === null ? "" : seconds(server.lagSeconds).replace(".0", "") + " behind" };
}

// A switchover needs a master that is reachable and can commit.
function needsFailover(topology) {
  const master = topology.servers.find((server) => server.server === topology.master);
  return topology.condition === "writes-blocked" || !master || newest(master).state !== "reachable";
}

function serverLine(server, topology, actions) {
  const state = serverState(server, topology);
  const isMaster = server.server === topology.master;
  const hasCandidate = topology.monitoring.kind === "mysql" && (isMaster ? topology.servers.some((each) => each.eligible) : server.eligible);
  const kind = needsFailover(topology) ? "failover" : "switchover";
  const label = (kind === "failover" ? "Failover" : "Switchover") + (isMaster ? "…" : " to this replica…");
  const button = { type: "button", class: "quiet small", "data-key": "reparent " + server.server };
  return el(
    "div",
    { class: "server", "data-server": server.server },
    mark(state),
    el("span", { class: "mono" }, server.server),
    el("span", { class: state.kind === "up" ? "none" : "why" }, state.text),
    hasCandidate ? el("button", { ...button, onclick: () => actions.reparent(topology, kind, isMaster ? undefined : server.server) }, label) : null
  );
}

// The replicas of a server, by data centre, each with its own replicas below it.
function below(source, topology, actions, path) {
  const replicas = topology.servers.filter((server) => {
    const from = newest(server).source;
    const hasUnknownSource = source === topology.master && !topology.servers.some((each) => each.server === from);
    return server.server !== topology.master && !path.includes(server.server) && (from === source || hasUnknownSource);
  });
  replicas.sort((a, b) => ((a.dataCentre ?? "~") + a.server < (b.dataCentre ?? "~") + b.server ? -1 : 1));
  const items = [];
  replicas.forEach((server, i) => {
    if (server.dataCentre && server.dataCentre !== replicas[i - 1]?.dataCentre) {
      items.push(el("li", { class: "data-centre" }, server.dataCentre));
    }
    items.push(el("li", {}, serverLine(server, topology, actions), ...below(server.server, topology, actions, [...path, server.server])));
  });
  return items.length ? [el("ul", {}, ...items)] : [];
}

function failoverState({ autoFailover, suspended, pausedUntil, cooldownUntil, maxDataLoss }) {
  if (suspended || !autoFailover) {
    return "automatic failover: " + (suspended ? "suspended" : "off");
  }
  // the pause of a restored group does not expire
  const until = pausedUntil ? ", paused " + (pausedUntil.startsWith("9999") ? "since the group was restored" : "until " + new Date(pausedUntil).toLocaleString()) : cooldownUntil ? ", in cooldown until " + new Date(cooldownUntil).toLocaleString() : "";
  return "automatic failover: on" + until + (maxDataLoss ? ", maximum data loss " + maxDataLoss : "");
}

// What would happen if the master died now.
function readinessLines(readiness) {
  if (!readiness) {
    return [];
  }
  const line = (text, isProblem) => el("p", { class: "why", "data-readiness": readiness.ready ? "ready" : "blocked" }, isProblem && readiness.automatic ? mark(MARKS.warning) : null, " " + text);
  const subject = readiness.automatic ? "Automatic failover " : "If it were on, automatic failover ";
  if (!readiness.ready) {
    return readiness.blockers.map((blocker) => line(subject + (readiness.automatic ? "is" : "would be") + " blocked: " + blocker.message + (blocker.command ? ". Run: " + blocker.command : ""), true));
  }
  const loss = readiness.worstCaseLossMillis ? seconds(readiness.worstCaseLossMillis / 1000) : "none";
  return [line(subject + "would promote " + readiness.candidate + (readiness.reason ? ", " + readiness.reason : "") + "; worst-case data loss: " + loss), ...readiness.warnings.map((warning) => line(warning, true))];
}

// The replication tree of a cluster.
export function tree(alias, topology, actions) {
  const master = topology.servers.find((server) => server.server === topology.master) ?? { server: topology.master, probes: {}, eligible: false };
  const sign = MARKS[topology.severity];
  const problem = topology.condition === "none" ? [] : [el("p", { class: "why" }, sign ? mark(sign) : null, " " + topology.message)];
  return el(
    "article",
    { class: "card tree", "data-tree": alias },
    el("div", { class: "card-head" }, el("h3", {}, alias), el("span", { class: "role" }, failoverState(topology.monitoring))),
    ...problem,
    ...readinessLines(topology.readiness),
    master.dataCentre ? el("p", { class: "data-centre" }, master.dataCentre) : null,
    serverLine(master, topology, actions),
    ...below(topology.master, topology, actions, [topology.master])
  );
}

// The servers of a monitored cluster. Nodes with the same probe result share a row.
export function servers(topology) {
  const rows = [];
  for (const server of topology.servers) {
    const groups = new Map();
    for (const [node, probe] of Object.entries(server.probes)) {
      const role = probe.state !== "reachable" ? ({ unreachable: "unreachable", failed: "probe failed" }[probe.state] ?? "not probed") : probe.writable ? "writable" : "read-only";
      const source = probe.source ? (probe.receiving ? "replicates from " : "stopped, source ") + probe.source : "";
      const same = JSON.stringify([role, source]);
      const group = groups.get(same) ?? { role, source, nodes: [], since: 0, note: probe.note };
      group.nodes.push(node);
      group.since = Math.max(group.since, probe.sinceMillis);
      groups.set(same, group);
    }
    const shownGroups = groups.size ? [...groups.values()] : [{ role: "not probed", source: "", nodes: [], since: 0, note: "" }];
    shownGroups.forEach((group, i) => {
      const kind = { writable: "up", "read-only": "none" }[group.role] ?? "odd";
      rows.push(
        el(
          "tr",
          {},
          el("th", { scope: "row", class: "mono" }, i ? "" : server.server + (server.server === topology.master ? " (master)" : ""), i || !server.blocker ? null : el("div", { class: "why" }, "blocker: " + server.blocker)),
          el("td", { class: kind + " role" }, group.role),
          el("td", {}, group.source, group.note ? el("div", { class: "why" }, group.note) : null),
          el("td", {}, group.nodes.join(", ")),
          el("td", { class: "revision" }, group.nodes.length ? seconds(group.since / 1000) : "")
        )
      );
    });
  }
  const head = ["Server", "Role", "Replication", "Probed by", "For"].map((name) => el("th", { scope: "col" }, name));
  return el("div", { class: "scroll" }, el("table", { class: "servers" }, el("thead", {}, el("tr", {}, ...head)), el("tbody", {}, ...rows)));
}

const RECENT_MS = 3600000;

// When the master last changed, and who changed it.
function since(change) {
  return change ? [el("div", { class: "why" }, "master since " + new Date(change.time).toLocaleString() + (change.by ? ", by " + change.by : ""))] : [];
}

// Clusters with trouble first.
export function worstFirst(clusters, filter) {
  const wanted = filter.trim().toLowerCase();
  return clusters
    .filter((cluster) => !wanted || cluster.alias.toLowerCase().includes(wanted) || cluster.master.toLowerCase().includes(wanted))
    .sort((a, b) => (TROUBLE[b.severity] ?? 0) - (TROUBLE[a.severity] ?? 0) || (a.alias < b.alias ? -1 : 1));
}

export function grid(clusters, nodes, pending, filter, actions, history = []) {
  const latest = new Map();
  for (const change of history) {
    latest.set(change.cluster, latest.get(change.cluster) ?? change);
  }
  const changed = (cluster) => {
    const time = Date.parse(latest.get(cluster.alias)?.time ?? 0) || 0;
    return Date.now() - time < RECENT_MS ? time : 0;
  };
  const byNode = pendingByHead(pending);
  const rows = worstFirst(clusters, filter)
    .map((cluster) => {
      const cells = nodes.map((node) => cell(cluster, node, byNode, history));
      return { cluster, cells, trouble: Math.max(TROUBLE[cluster.severity] ?? 0, ...cells.map((each) => each.trouble)) };
    })
    .sort((a, b) => b.trouble - a.trouble || changed(b.cluster) - changed(a.cluster) || (a.cluster.alias < b.cluster.alias ? -1 : 1));
  const head = el(
    "tr",
    {},
    ...["Cluster", "Master", "Revision", ...nodes.map((node) => node.id)].map((name) => el("th", { scope: "col" }, name)),
    el("th", { scope: "col" }, el("span", { class: "none" }, "Actions"))
  );
  const body = rows.slice(0, MAX_ROWS).map((row) =>
    el(
      "tr",
      { "data-cluster": row.cluster.alias },
      el("th", { scope: "row" }, row.cluster.alias),
      el("td", { class: "mono" }, row.cluster.master, ...condition(row.cluster), ...since(latest.get(row.cluster.alias))),
      el("td", { class: "revision" }, revision(row.cluster.revision)),
      ...row.cells.map((each) => each.node),
      el(
        "td",
        { class: "act" },
        el(
          "details",
          {},
          el("summary", { "data-key": "menu " + row.cluster.alias, "aria-label": shown("Actions for " + row.cluster.alias) }, "⋯"),
          row.cluster.condition ? el("button", { type: "button", class: "quiet small", onclick: () => actions.servers(row.cluster) }, "What each node sees…") : null,
          el("button", { type: "button", class: "quiet small", onclick: () => actions.publish(row.cluster) }, "Publish another master…"),
          el("button", { type: "button", class: "quiet small", onclick: () => actions.submit(row.cluster) }, "Submit…")
        )
      )
    )
  );
  return { head, body, total: rows.length, left: Math.max(0, rows.length - MAX_ROWS) };
}

function deliveredAt(change) {
  const decided = Date.parse(change.time);
  return Object.entries(change.delivered).map(([node, stores]) => {
    const times = Object.values(stores);
    if (times.some((time) => !time)) {
      return el("span", {}, node + ": not in all stores yet");
    }
    if (times.includes("unknown")) {
      return el("span", {}, node + ": in all stores");
    }
    const last = Math.max(...times.map((time) => Date.parse(time)));
    return el("span", {}, node + ": " + (last - decided < 0 ? "at once" : "after " + seconds((last - decided) / 1000)));
  });
}

export function timeline(history) {
  if (!history.length) {
    return [el("li", { class: "empty" }, "No master has changed yet.")];
  }
  return history.slice(0, MAX_HISTORY).map((change) =>
    el(
      "li",
      { "data-revision": change.revision },
      el("div", {}, el("strong", {}, change.cluster), "  ", el("span", { class: "mono" }, change.from), " → ", el("span", { class: "mono" }, change.to), "  ", el("span", { class: "none" }, change.kind)),
      change.reason && change.reason !== change.kind ? el("div", {}, change.reason) : null,
      el("div", { class: "when" }, new Date(change.time).toLocaleString() + (change.by ? "  by " + change.by : "") + "  revision " + revision(change.revision)),
      el("div", { class: "where" }, ...deliveredAt(change), ...change.unreachable.map((node) => el("span", {}, node + ": does not respond")))
    )
  );
}

export function drift(nodes) {
  const lines = [];
  for (const node of nodes.filter((each) => each.reachable)) {
    for (const store of node.stores.filter((each) => each.drifted > 0)) {
      lines.push(el("li", {}, el("span", { class: "odd", "aria-hidden": "true" }, "◆ "), node.id + ", " + store.name + ": " + store.drifted + " write sets differ from what was delivered"));
    }
  }
  return lines.length ? lines : [el("li", { class: "empty" }, "No drift found.")];
}
