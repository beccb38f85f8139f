// Requests to the node that served this page. All URLs are relative, so that they work behind a path prefix.

const TOKEN = "heliograph-token";
const READ_TIMEOUT_MS = 12000;
const CHANGE_TIMEOUT_MS = 60000; // a switchover responds when it has promoted its candidate
const EVENTS_TIMEOUT_MS = 40000; // the node sends a keep-alive every 15 seconds

export class Problem extends Error {
  // status is 0 without a response of the node; body is the API's problem document
  constructor(status, detail, body = {}) {
    super(detail);
    this.status = status;
    this.body = body;
  }
}

export const token = {
  get: () => sessionStorage.getItem(TOKEN) ?? "",
  set: (value) => (value ? sessionStorage.setItem(TOKEN, value) : sessionStorage.removeItem(TOKEN)),
};

// Takes the token from a link that ends in #token=… or #/VIEW?token=…, which browsers send to no server, and removes it from the
// address bar and the tab's history. Returns null if there is none.
export function takeTokenFromLink() {
  const found = /^(?:#|(#.*)[?&])token=([!-~]+)$/.exec(location.hash);
  if (found) {
    history.replaceState(null, "", location.pathname + location.search + (found[1] ?? ""));
  }
  return found?.[2] ?? null;
}

export const clusterPath = (alias) => "v1/clusters/" + encodeURIComponent(alias);

// Replaces control characters and those that change the direction of text, because operators and stores can write anything. Times
// inside a message get the page's format.
function forDisplay(name, value) {
  if (typeof value !== "string") {
    return value;
  }
  const printable = value.replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u200e\u200f\u202a-\u202e\u2066-\u2069]/g, "\ufffd");
  return name === "command" ? printable : printable.replace(/ (\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(\.\d+)?Z/g, " $1 $2 UTC");
}

function headers(extra = {}) {
  const all = { ...extra };
  if (token.get()) {
    all.Authorization = "Bearer " + token.get();
  }
  return all;
}

// Returns the parsed response, or throws a Problem. The reason goes into the audit log.
export async function send(method, path, body, reason) {
  let response;
  let text;
  try {
    response = await fetch(path, {
      method,
      headers: headers({ ...(body && { "Content-Type": "application/json" }), ...(reason && { "Heliograph-Reason": encodeURIComponent(reason) }) }),
      body: body === undefined ? undefined : JSON.stringify(body),
      cache: "no-store",
      signal: AbortSignal.timeout(method === "GET" ? READ_TIMEOUT_MS : CHANGE_TIMEOUT_MS),
    });
    text = await response.text();
  } catch (e) {
    throw new Problem(0, "this node does not respond");
  }
  let parsed;
  try {
    parsed = JSON.parse(text, forDisplay);
  } catch (e) {
    parsed = { detail: forDisplay("detail", text.slice(0, 300)) };
  }
  // a proxy may have passed the request on before it gave up
  if ([502, 503, 504].includes(response.status) && !String(parsed?.type).startsWith("urn:heliograph:problem:")) {
    throw new Problem(0, "a proxy in front of this node responded with " + response.status);
  } else if (!response.ok) {
    throw new Problem(response.status, parsed.detail || "status " + response.status, parsed);
  }
  return parsed;
}

// Calls onEvent whenever an event or a keep-alive arrives, with whether it is an event, until the stream ends.
// Throws a Problem when the stream does not start.
export async function listen(onEvent, signal) {
  const response = await fetch("v1/events", { headers: headers({ Accept: "text/event-stream" }), cache: "no-store", signal });
  if (!response.ok) {
    throw new Problem(response.status, "events: status " + response.status);
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (;;) {
    const { value, done } = await withTimeout(EVENTS_TIMEOUT_MS, reader.read());
    if (done) {
      return;
    }
    onEvent(!/^(: keep-alive\n\n)+$/.test(value));
  }
}

function withTimeout(millis, promise) {
  let timer;
  const timeout = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Problem(0, "events: timeout")), millis);
  });
  return Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}
