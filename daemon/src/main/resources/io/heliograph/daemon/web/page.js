// Loads all data, and reloads it after every event and every few seconds.

import { actions } from "./actions.js";
import { listen, send, takeTokenFromLink, token } from "./api.js";
import { centres, drift, el, grid, KINDS, shown, timeline, tree, worstFirst } from "./views.js";

const POLL_MS = 5000;
const EVENT_DELAY_MS = 150; // events often come in groups
const MIN_INTERVAL_MS = 1000;
const MIN_RECONNECT_MS = 1000;
const MAX_RECONNECT_MS = 30000;
// An unknown token is retried once a minute, because it may be created later. The node blocks an address after ten failed
// logins in a minute.
const REJECTED_TOKEN_MS = 60000;
// Each tree costs a request to every node.
const MAX_TREES = 6;
const byId = (id) => document.getElementById(id);
const act = actions(() => refreshSoon());
const drawn = new Map();
let last = null;
let timer = 0;
let running = false;
let again = false;
let stream = null;
let isLive = false;
let startedAt = 0;
let reconnectMs = MIN_RECONNECT_MS;
let rejectedToken = null;

function draw() {
  const { nodes, clusters, pending, history, status } = last;
  const first = nodes.find((node) => node.reachable);
  byId("group").textContent = first ? shown(first.group) : "";
  byId("version").textContent = first ? "Version " + shown(first.version) : "";
  const { severity, text, advice } = status.headline;
  headline({ kind: KINDS[severity], text, todo: [advice, status.others && "Also: " + status.others, ...(status.pauses ?? [])] });
  ifChanged("centres", nodes, () => byId("centres").replaceChildren(...centres(nodes, act)));
  ifChanged("grid", [nodes, clusters, pending, history], drawGrid);
  ifChanged("history", history, () => byId("history").replaceChildren(...timeline(history)));
  ifChanged("drift", nodes, () => byId("drift").replaceChildren(...drift(nodes)));
}

function headline({ kind, text, todo = [] }) {
  const lines = todo.filter((line) => line).map((line) => el("span", { class: "todo" }, line));
  const sentence = el("span", {}, text, ...lines);
  byId("headline").dataset.kind = kind;
  if (byId("headline").textContent !== sentence.textContent) {
    byId("headline").replaceChildren(sentence);
    document.title = "Heliograph: " + shown(text);
  }
}

// Redraws a part only when its data changed, and restores the keyboard focus.
function ifChanged(part, data, drawPart) {
  const now = JSON.stringify(data);
  if (drawn.get(part) !== now) {
    drawn.set(part, now);
    const focused = document.activeElement?.dataset?.key;
    drawPart();
    if (focused) {
      document.querySelector(`[data-key="${CSS.escape(focused)}"]`)?.focus();
    }
  }
}

function drawGrid() {
  const { nodes, clusters, pending, history } = last;
  const rows = grid(clusters, nodes, pending, byId("filter").value, act, history);
  const table = byId("grid");
  table.tHead.replaceChildren(rows.head);
  table.tBodies[0].replaceChildren(...rows.body);
  byId("clusters-count").textContent = clusters.length === rows.total ? String(clusters.length) : rows.total + " of " + clusters.length;
  byId("grid-more").hidden = rows.left === 0;
  byId("grid-more").textContent = rows.left + " more. Clusters with problems come first; use the filter to find others.";
}

// The replication trees of the monitored clusters, the most severe condition first.
async function drawTrees() {
  const monitored = worstFirst(last.clusters.filter((cluster) => cluster.condition), byId("filter").value);
  const trees = await Promise.all(
    monitored.slice(0, MAX_TREES).map(async (cluster) => {
      try {
        return { ...(await send("GET", "v1/clusters/" + encodeURIComponent(cluster.alias) + "/topology")), alias: cluster.alias };
      } catch (e) {
        return null; // it is in the table below
      }
    })
  );
  const known = trees.filter((topology) => topology);
  const hint = last.clusters.length
    ? monitored.length > MAX_TREES
      ? monitored.length - MAX_TREES + " more monitored clusters are below. Those with problems come first; use the filter to find others."
      : ""
    : "No clusters yet. Register the first one: heliograph cluster add orders db1:3306";
  byId("trees-more").hidden = !hint;
  byId("trees-more").textContent = hint;
  // ages change all the time
  const data = JSON.stringify(known, (name, value) => (name === "ageMillis" || name === "sinceMillis" ? undefined : value));
  ifChanged("trees", data, () => byId("trees").replaceChildren(...known.map((topology) => tree(topology.alias, topology, act))));
}

function banner(text) {
  byId("banner").hidden = !text;
  byId("banner").textContent = shown(text);
}

function forget() {
  last = null;
  drawn.clear();
  for (const id of ["group", "clusters-count", "version"]) {
    byId(id).textContent = "";
  }
  for (const id of ["centres", "history", "drift", "trees"]) {
    byId(id).replaceChildren();
  }
  byId("grid").tHead.replaceChildren();
  byId("grid").tBodies[0].replaceChildren();
}

async function refresh() {
  if (running) {
    again = true;
    return;
  }
  const current = token.get();
  if (rejectedToken !== null && rejectedToken === current && Date.now() - startedAt < REJECTED_TOKEN_MS) {
    return;
  }
  running = true;
  startedAt = Date.now();
  try {
    if (!last) {
      // check the token with one request first: four failed logins at once would soon block this address
      await send("GET", "v1/node");
    }
    const [status, clusters, pending, history] = await Promise.all([
      send("GET", "v1/status"),
      send("GET", "v1/clusters"),
      send("GET", "v1/pending"),
      send("GET", "v1/history"),
    ]);
    if (current !== token.get()) {
      again = true;
      return;
    }
    rejectedToken = null;
    last = { status, nodes: status.nodes, clusters, pending, history };
    banner("");
    draw();
    await drawTrees();
    if (!stream) {
      follow();
    }
  } catch (e) {
    if (current === token.get()) {
      rejectedToken = e.status === 401 && current ? current : null;
      failed(e);
    } else {
      again = true;
    }
  } finally {
    running = false;
    showLive();
    if (again) {
      again = false;
      refreshSoon();
    }
  }
}

function failed(e) {
  if (e.status === 401 || e.status === 403) {
    forget();
    headline({ kind: "late", text: "Authentication required" });
    banner(e.status === 401 && !token.get() ? "This node requires a token. Press Token… to enter one." : e.message);
  } else {
    headline({ kind: "bad", text: last ? "This page is outdated: the node does not respond" : "No data: the node does not respond" });
    banner(e.message + (last ? "; the data below may be outdated" : ""));
  }
}

function refreshSoon() {
  clearTimeout(timer);
  timer = setTimeout(refresh, Math.max(EVENT_DELAY_MS, startedAt + MIN_INTERVAL_MS - Date.now()));
}

async function follow() {
  const mine = new AbortController();
  stream = mine;
  try {
    await listen((type) => {
      isLive = true;
      reconnectMs = MIN_RECONNECT_MS;
      showLive();
      if (type !== "hello") {
        refreshSoon();
      }
    }, mine.signal);
  } catch (e) {
    // reconnects below; until then, the page polls
  }
  mine.abort();
  if (stream !== mine) {
    return;
  }
  isLive = false;
  showLive();
  setTimeout(() => {
    if (stream === mine) {
      stream = null;
    }
  }, reconnectMs * (0.5 + Math.random()));
  reconnectMs = Math.min(MAX_RECONNECT_MS, reconnectMs * 2);
}

function showLive() {
  byId("live").textContent = (isLive ? "● live" : "○ polling every " + POLL_MS / 1000 + " s") + (last ? ", " + new Date().toLocaleTimeString() : "");
}

function tokenChanged() {
  if (stream) {
    stream.abort();
    stream = null;
  }
  isLive = false;
  rejectedToken = null;
  forget();
  refresh();
}

byId("filter").addEventListener("input", () => last && (drawGrid(), drawTrees()));
byId("submit-all").addEventListener("click", () => act.submitAll(last ? last.clusters.length : 0));
byId("sign").addEventListener("click", () => act.token(tokenChanged));
addEventListener("hashchange", () => takeTokenFromLink() && tokenChanged());
takeTokenFromLink();
setInterval(refresh, POLL_MS);
refresh();
