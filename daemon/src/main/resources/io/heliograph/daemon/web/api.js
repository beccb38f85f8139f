// Requests to the node that served this page. All URLs are relative, so that they work behind a path prefix.

const TOKEN = "heliograph-token";
const TIMEOUT_MS = 12000;
const EVENTS_TIMEOUT_MS = 40000; // the node sends a keep-alive every 15 seconds

export class Problem extends Error {
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }
}

export const token = {
  get: () => sessionStorage.getItem(TOKEN) ?? "",
  set: (value) => (value ? sessionStorage.setItem(TOKEN, value) : sessionStorage.removeItem(TOKEN)),
};

// Takes the token from a link that ends in #token=…, which browsers send to no server, and removes it from the address bar and
// the tab's history. Returns whether there was one.
export function takeTokenFromLink() {
  const found = /^#token=(.+)$/.exec(location.hash);
  if (found) {
    token.set(found[1]);
    history.replaceState(null, "", location.pathname + location.search);
  }
  return found !== null;
}

function headers(extra = {}) {
  const all = { ...extra };
  if (token.get()) {
    all.Authorization = "Bearer " + token.get();
  }
  return all;
}

export async function send(method, path, body) {
  let response;
  try {
    response = await fetch(path, {
      method,
      headers: headers(body === undefined ? {} : { "Content-Type": "application/json" }),
      body: body === undefined ? undefined : JSON.stringify(body),
      cache: "no-store",
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
  } catch (e) {
    throw new Problem(0, "this node does not respond");
  }
  const text = await response.text();
  let parsed;
  try {
    parsed = JSON.parse(text);
  } catch (e) {
    parsed = { detail: text.slice(0, 300) };
  }
  if (!response.ok) {
    throw new Problem(response.status, parsed.detail || "status " + response.status);
  }
  return parsed;
}

// Calls onEvent(type, data) for every event until the stream ends. Throws a Problem when the stream does not start.
export async function listen(onEvent, signal) {
  const response = await fetch("v1/events", { headers: headers({ Accept: "text/event-stream" }), cache: "no-store", signal });
  if (!response.ok) {
    throw new Problem(response.status, "events: status " + response.status);
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let buffer = "";
  for (;;) {
    const { value, done } = await withTimeout(EVENTS_TIMEOUT_MS, reader.read());
    if (done) {
      return;
    }
    buffer += value;
    for (let end = buffer.indexOf("\n\n"); end >= 0; end = buffer.indexOf("\n\n")) {
      dispatch(buffer.slice(0, end), onEvent);
      buffer = buffer.slice(end + 2);
    }
  }
}

function withTimeout(millis, promise) {
  let timer;
  const timeout = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Problem(0, "events: timeout")), millis);
  });
  return Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}

function dispatch(block, onEvent) {
  let type = "message";
  let data = "";
  for (const line of block.split("\n")) {
    if (line.startsWith("event: ")) {
      type = line.slice(7);
    } else if (line.startsWith("data: ")) {
      data += line.slice(6);
    }
  }
  if (data) {
    onEvent(type, JSON.parse(data));
  }
}
