// Chooses the view from the URL's fragment, loads its data, and reloads it after every event and every few seconds.

import { forgetOutcomes, outcomes } from "./actions.js";
import { clusterPath, listen, send, takeTokenFromLink, token } from "./api.js";
import { clusterView, drawArrows, RECENT_CHANGES } from "./cluster.js";
import { html, nothing, render } from "./lit-html.js";
import { empty, mark, setOutdated, time } from "./parts.js";
import { headline, HISTORY_LIMIT, historyView, MAX_ROWS, nodesView, overviewView, signIn } from "./views.js";

const POLL_MS = 2000;
const MAX_AGE_MS = 4500; // without a response for this long, the page is out of date
const EVENT_DELAY_MS = 150; // events and keystrokes come in groups
const MIN_INTERVAL_MS = 1000;
const MIN_RECONNECT_MS = 1000;
const MAX_RECONNECT_MS = 30000;

let route;
let headerData = null; // the last status and overview
let data = null; // of the current route
let problem = null; // why the last load failed
let loadedAt = null;
let loading = null; // the route whose data is being loaded
let isStale = false; // something has changed since that load began
let startedAt = 0;
let offeredToken = null; // from a link, until the operator has decided
let timer = 0;
let expiry = 0;
let hasExpired = false;
let stream = null;
let isLive = false;
let reconnectMs = MIN_RECONNECT_MS;

const get = (path, query) => send("GET", query ? path + "?" + new URLSearchParams(query) : path);
// A rejected token is not sent again, because the node blocks an address after ten failed logins in a minute.
const needsSignIn = () => [401, 403, 429].includes(problem?.status);
const isOutdated = () => Boolean(problem) || hasExpired || headerData?.overview.current === false;

// Returns the title, the query of /v1/overview, a function that loads other data, and the view.
function parseRoute() {
  const url = new URL(location.hash.slice(1).replace(/^\/*/, "/"), location.origin);
  const cluster = url.searchParams.get("cluster") ?? "";
  const alias = new URLSearchParams("alias=" + (/^\/clusters\/([^/&]+)$/.exec(url.pathname)?.[1] ?? "").replaceAll("+", "%2B")).get("alias");
  if (alias) {
    return { title: alias, query: { cluster: alias }, load: () => loadCluster(alias), view: clusterView };
  }
  switch (url.pathname) {
    case "/":
      return overviewRoute(url.searchParams);
    case "/history":
      return { title: "History", load: async () => ({ history: await get("v1/history", { cluster, limit: HISTORY_LIMIT }) }), view: (all) => historyView(all, cluster) };
    case "/nodes":
      return { title: "Nodes", view: nodesView };
    default:
      return { title: "Not found", view: () => notFound("This page has no view " + url.pathname) };
  }
}

function overviewRoute(parameters) {
  const query = { search: parameters.get("search") ?? "", problems: parameters.get("problems") === "true", offset: Number(parameters.get("offset")) || 0 };
  const filter = { ...query, all: parameters.get("all") === "true" };
  return { title: "Overview", filter, query: filter.all ? { ...query, limit: MAX_ROWS } : query, view: (loaded) => overviewView(loaded, filter, onFilter) };
}

async function loadCluster(alias) {
  const [cluster, history] = await Promise.all([get(clusterPath(alias)), get("v1/history", { cluster: alias, limit: RECENT_CHANGES })]);
  return { cluster, history, topology: cluster.monitoring && (await get(clusterPath(alias) + "/topology")) };
}

const notFound = (text) => html`<h1>Not found</h1>${empty(text, html`<a href="#/">Go to the overview</a>`)}`;

const tokenQuestion = () => html`<section id="token-question" class="banner warning" role="alert">
  <p class="title">${mark("warning")} Replace your token?</p>
  <p>The link that you opened contains another token. Your actions would have its role, and be recorded under its name.</p>
  <div class="bar">
    <button type="button" @click=${() => ((offeredToken = null), draw())}>Keep my token</button>
    <button type="button" @click=${() => useToken(offeredToken)}>Replace my token</button>
  </div>
</section>`;

function content() {
  if (needsSignIn()) {
    return signIn(token.get() || problem.status === 403 ? problem.message : "", useToken);
  } else if (problem?.status === 404) {
    return notFound(problem.message);
  }
  const cause = problem?.message ?? (hasExpired ? "This node has not responded since " + loadedAt.slice(11, 19) + " UTC" : null);
  const warning = cause && html`<section id="problem" class="banner critical" role="alert">
    <p class="title">${mark("critical")} ${data ? "This page is out of date" : "No data"}</p>
    <p>${cause}. The page keeps trying; every other node serves it, too.</p>
  </section>`;
  if (!data) {
    return html`${warning ?? nothing} ${problem && headerData ? headline(headerData.overview) : nothing}
      <h1 class="soft">${problem ? route.title : "Loading…"}</h1>`;
  }
  const { quorum, current, asOf } = data.overview;
  return html`${warning ?? nothing}
  ${current ? nothing : html`<p id="no-quorum" class="banner critical" role="alert"><span>${mark("critical")} This node ${quorum ? "is behind the leader" : "cannot reach a leader"}, and shows the state as of ${time(asOf)}. Try another node.</span></p>`}
  ${route.view(data)}`;
}

function draw() {
  const isOld = setOutdated(isOutdated());
  const node = headerData?.status.nodes.find((each) => each.reachable);
  const worst = headerData?.status.headline;
  const tab = (href, title, badge = nothing) => html`<a href=${href} aria-current=${route.title === title && !route.query?.cluster ? "page" : nothing}>${title} ${badge}</a>`;
  document.title = [isOld && data ? "Out of date" : worst?.severity !== "ok" && worst?.text, needsSignIn() ? "Sign in" : route.title, "Heliograph"].filter(Boolean).join(" · ");
  render(
    html`<header>
        <a class="brand" href="#/"><img src="ui/icon.svg" alt="" width="24" height="24" /> Heliograph <span class="soft">${node?.group}</span></a>
        ${headerData ? html`<nav>${tab("#/", "Overview", worst.severity === "ok" ? nothing : mark(worst.severity))} ${tab("#/history", "History")} ${tab("#/nodes", "Nodes")}</nav>` : nothing}
        ${headerData && token.get() ? html`<p class="soft account">${headerData.overview.caller} <button type="button" class="small" @click=${() => useToken("")}>Sign out</button></p>` : nothing}
      </header>
      <main tabindex="-1">${offeredToken ? tokenQuestion() : nothing}${needsSignIn() ? nothing : outcomes()}${content()}</main>
      <footer class="soft">
        ${headerData ? html`<span id="live">${isOld ? "Out of date" : isLive ? "Live" : "Polling every " + POLL_MS / 1000 + " s"}, updated ${time(loadedAt)}</span> <span>Version ${node?.version}</span>` : nothing}
        <a href="docs/README.md">Documentation</a> <a href="v1/openapi.yaml">API</a>
      </footer>`,
    document.getElementById("page")
  );
  drawArrows();
  document.querySelector(".sign-in input")?.focus();
}

// A load for an earlier route or token is left to finish, and its result is dropped.
async function refresh() {
  if (loading === route) {
    isStale = true;
    return;
  } else if (needsSignIn()) {
    return;
  }
  const mine = (loading = route);
  [isStale, startedAt] = [false, Date.now()];
  let result = null;
  let failure = null;
  try {
    if (!headerData) {
      await get("v1/node"); // one request checks the token: several failed logins at once would soon block this address
    }
    // if both fail, the overview's error counts, even if it comes later: it says whether the cluster exists
    const pending = get("v1/overview", mine.query ?? { limit: 0 });
    const [overview, more] = await Promise.all([pending, mine.load?.().finally(() => pending)]);
    result = { status: overview.status, overview, ...more };
  } catch (e) {
    failure = e;
  }
  // a node that is starting has no clusters to show, but can say what it waits for
  const starting = failure?.status === 503 && (await get("v1/overview", { limit: 0 }).catch(() => null));
  if (mine !== route) {
    return;
  }
  [loading, problem] = [null, failure];
  if (result) {
    [data, headerData, loadedAt] = [result, result, new Date().toISOString()];
    follow();
    hasExpired = false;
    clearTimeout(expiry);
    expiry = setTimeout(() => ((hasExpired = true), draw()), MAX_AGE_MS);
  } else if (needsSignIn()) {
    [data, headerData] = [null, null];
  } else if (starting) {
    [data, headerData, loadedAt] = [null, { status: starting.status, overview: starting }, new Date().toISOString()];
  }
  draw();
  if (isStale) {
    refreshSoon();
  }
}

function refreshSoon() {
  // not postponed by further events, which never end in a large fleet
  timer ||= setTimeout(() => ((timer = 0), refresh()), Math.max(EVENT_DELAY_MS, startedAt + MIN_INTERVAL_MS - Date.now()));
}

// Opens the event stream, unless it is open or waiting to reconnect. Without it, the page still polls.
async function follow() {
  if (stream || document.hidden) {
    return;
  }
  const mine = (stream = new AbortController());
  await listen((isEvent) => {
    [isLive, reconnectMs] = [true, MIN_RECONNECT_MS];
    if (isEvent) {
      refreshSoon();
    }
  }, mine.signal).catch(() => {});
  mine.abort();
  if (stream === mine) {
    isLive = false;
    setTimeout(() => stream === mine && (stream = null), reconnectMs * (0.5 + Math.random()));
    reconnectMs = Math.min(MAX_RECONNECT_MS, reconnectMs * 2);
  }
}

function unfollow() {
  stream?.abort();
  [stream, isLive] = [null, false];
}

function navigate() {
  [route, data] = [parseRoute(), null];
  problem = needsSignIn() ? problem : null;
  draw();
  refresh();
}

// Keeps the rows until the new ones arrive, so that the search field keeps the focus.
function onFilter(change) {
  const parameters = Object.entries({ ...route.filter, offset: 0, ...change }).filter(([, value]) => value);
  history.replaceState(null, "", parameters.length ? "#/?" + new URLSearchParams(parameters) : "#/");
  route = parseRoute();
  startedAt = 0;
  refreshSoon();
}

function useToken(value) {
  token.set(value);
  forgetOutcomes();
  clearTimeout(expiry);
  hasExpired = false;
  unfollow();
  [headerData, problem, offeredToken] = [null, null, null];
  navigate();
}

// Any site can link here, so a link never replaces a token without a question. Returns whether the link has signed in.
function openLink() {
  const linked = takeTokenFromLink();
  if (linked && (!token.get() || linked === token.get())) {
    useToken(linked);
    return true;
  }
  offeredToken = linked;
  navigate();
  return false;
}

addEventListener("hashchange", () => {
  if (!openLink()) {
    scrollTo(0, 0);
    document.querySelector("main").focus({ preventScroll: true });
  }
});
addEventListener("changed", refresh);
// A browser opens six connections to a node, so the streams of hidden tabs would block the visible one.
document.addEventListener("visibilitychange", () => (document.hidden ? unfollow() : refresh()));
addEventListener("outcomes", draw);
addEventListener("resize", drawArrows);
setInterval(refresh, POLL_MS);
openLink();
