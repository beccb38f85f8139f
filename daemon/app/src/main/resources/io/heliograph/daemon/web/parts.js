// Formats and small templates that several views share. lit-html inserts every value as text, never as markup.

import { html, nothing } from "./lit-html.js";

// Each severity has its own shape, so that colour is not needed to tell them apart.
const MARKS = { ok: "●", warning: "▲", critical: "■" };

const clusterUrl = (alias) => "#/clusters/" + encodeURIComponent(alias);
export const clusterLink = (alias) => html`<a href=${clusterUrl(alias)}>${alias}</a>`;
export const problemsLink = html`<a href="#/?problems=true">All clusters with problems</a>`;

// While the page is out of date, it calls nothing healthy.
let isOutdated = false;
export const setOutdated = (value) => (isOutdated = value);
const claimed = (severity) => (isOutdated && severity === "ok" ? null : severity);

export const plural = (count, noun) => count.toLocaleString("en") + " " + noun + (count === 1 ? "" : "s");

// UTC, like the API's messages and the logs.
const utc = (value) => new Date(value).toISOString().slice(0, 19).replace("T", " ") + " UTC";
export const time = (value) => html`<time datetime=${value}>${utc(value)}</time>`;

const RELATIVE = new Intl.RelativeTimeFormat("en");
const UNITS = [["day", 86400], ["hour", 3600], ["minute", 60]];

// Such as "3 minutes ago", by the browser's clock. The tooltip has the exact time.
export function ago(value) {
  const seconds = (Date.now() - Date.parse(value)) / 1000;
  const [unit, length] = UNITS.find(([, each]) => seconds >= each) ?? [];
  return html`<time datetime=${value} title=${utc(value)}>${unit ? RELATIVE.format(-Math.floor(seconds / length), unit) : "just now"}</time>`;
}

// The pause of a restored group ends in the year 9999.
export const until = (value) => (value.startsWith("9999") ? "since the group was restored" : html`until ${time(value)}`);

// For a step of a timeline or an outage, where hundredths of a second matter.
const preciseDuration = (millis) => (millis < 120000 ? (millis / 1000).toFixed(2) + " s" : duration(millis));

export function duration(millis) {
  const seconds = Math.round(millis / 1000);
  if (seconds < 120) {
    return seconds + " s";
  }
  return seconds < 7200 ? Math.round(seconds / 60) + " min" : Math.round(seconds / 3600) + " h";
}

export function mark(given) {
  const severity = claimed(given);
  return html`<span class="mark ${severity ?? "neutral"}" role="img" aria-label=${severity ?? "note"}>${MARKS[severity] ?? "○"}</span>`;
}

export function verdict({ severity, state }) {
  return html`<span class="verdict ${claimed(severity) ?? "neutral"}">${mark(severity)} ${claimed(severity) === severity ? state : "unknown"}</span>`;
}

export const ifCurrent = (claim) => (isOutdated ? nothing : claim);

// What one data centre names, from the field "named" of a row of /v1/overview.
export function namedMaster({ state, master, severity }) {
  const value = state === "none" ? "no master" : master ? html`<code>${master}</code>` : "unknown";
  return severity ? html`<strong class=${severity}>${mark(severity)} ${value}</strong>` : html`${value}${state === "pending" ? " (pending)" : ""}`;
}

async function copy({ currentTarget: button }) {
  const code = button.previousElementSibling;
  getSelection().selectAllChildren(code);
  // the clipboard API exists only with HTTPS and on loopback
  const isCopied = await (navigator.clipboard?.writeText(code.textContent).then(() => true, () => false) ?? document.execCommand("copy"));
  button.textContent = isCopied ? "Copied" : "Press Ctrl-C";
  setTimeout(() => (button.textContent = "Copy"), 2000);
}

export function command(text) {
  return text ? html`<span class="command"><code>${text}</code><button type="button" class="small" aria-live="polite" @click=${copy}>Copy</button></span>` : nothing;
}

// The path is relative, so that the link works behind a path prefix.
const runbook = (path) => (path ? html`<a class="runbook" href=${"." + path} target="_blank">Runbook</a>` : nothing);

// denied: why the caller may not press it; the view prints that once, with deniedNote.
export function button(label, denied, onClick, style = "") {
  return html`<button type="button" class=${style} ?disabled=${Boolean(denied)} title=${denied ?? nothing} @click=${onClick}>${label}</button>`;
}

export const deniedNote = (denied) => (denied ? html`<p class="soft denied">Actions are disabled: ${denied}.</p>` : nothing);

export const empty = (title, ...lines) => html`<div class="card empty"><h2>${title}</h2>${lines.map((line) => html`<p>${line}</p>`)}</div>`;

// Scrolls sideways on a phone, and so must be reachable with the keyboard.
export function table(label, columns, rows) {
  return html`<div class="scroll" role="group" aria-label=${label} tabindex="0">
    <table>
      <thead><tr>${columns.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
      <tbody>${rows}</tbody>
    </table>
  </div>`;
}

// A last resort is folded away, and has no Copy button: the operator must read its cost first.
function lastResort(last) {
  return last
    ? html`<details class="last-resort">
        <summary>Last resort</summary>
        <p>${last.step}</p>
        <p><strong>Its cost:</strong> ${last.cost}</p>
        <p><code>${last.command}</code></p>
      </details>`
    : nothing;
}

function remedy(advice, control = nothing) {
  return html`${advice.step ? html`<p class="step"><strong>Next step:</strong> ${advice.step}</p>` : nothing}
    ${advice.command ? html`<div class="bar">${control} ${command(advice.command)}</div>` : nothing} ${lastResort(advice.lastResort)}`;
}

// The schema HealthProblem. control: the button for its next step.
export function healthProblem(problem, control = nothing) {
  const omitted = problem.consequenceCount - problem.consequences.length;
  const consequence = (each) => html`<li data-condition=${each.name}><strong>${each.subject}:</strong> ${each.facts.join(" ")} ${lastResort(each.lastResort)}</li>`;
  const isLinked = problem.cluster && location.hash !== clusterUrl(problem.cluster);
  const affected = problem.affectedClusters.filter((alias) => alias !== problem.cluster);
  return html`<article class="banner ${problem.severity}" data-condition=${problem.name}>
    <p class="title">${mark(problem.severity)} ${isLinked ? html`<a href=${clusterUrl(problem.cluster)}>${problem.title}</a>` : problem.title}</p>
    <p>${problem.facts.join(" ")}</p>
    ${affected.length ? html`<p class="affected"><strong>Clusters:</strong> ${affected.map((alias) => html`${clusterLink(alias)} · `)}${problemsLink}</p>` : nothing}
    <p><strong>Impact:</strong> ${problem.impact}</p>
    ${remedy(problem.remedy, control)}
    ${problem.consequenceCount
      ? html`<p><strong>Related:</strong></p>
          <ul class="consequences">${problem.consequences.map(consequence)} ${omitted ? html`<li>and ${omitted.toLocaleString("en")} more</li>` : nothing}</ul>`
      : nothing}
    <p class="soft"><code>${problem.name}</code> ${problem.since ? html`since ${time(problem.since)}` : nothing} ${runbook(problem.runbook)}</p>
  </article>`;
}

export function blockers(list) {
  return html`<ul class="plain">
    ${list.map((blocker) => html`<li><code>${blocker.name}</code>${blocker.message ? ": " + blocker.message : ""} ${blocker.remedy ? remedy(blocker.remedy) : nothing}</li>`)}
  </ul>`;
}

// Steps with their time since the first one, and since the one before. A step without a time comes last.
export function timeline(steps) {
  const timed = steps.filter((step) => step.time).sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
  const offset = (i) => Date.parse(timed[i].time) - Date.parse(timed[0].time);
  const row = (step, since, gap) => html`<li><span class="number">${since}</span><span class="number soft">${gap}</span><strong>${step.type}</strong><span>${step.text}</span></li>`;
  return html`<ol class="timeline">
    ${timed.map((step, i) => row(step, preciseDuration(offset(i)), i ? "+" + preciseDuration(offset(i) - offset(i - 1)) : ""))}
    ${steps.filter((step) => !step.time).map((step) => row(step, "", ""))}
  </ol>`;
}

// The schema Loss. A change that another tool has made is no reason for an alarm.
export function lossOutcome(loss, label = "") {
  if (!loss) {
    return nothing;
  }
  const severity = loss.cause === "other-tool" ? null : claimed({ none: "ok", lost: "critical", unknown: "warning" }[loss.outcome]);
  const isAlarm = severity && severity !== "ok";
  return html`<div class="loss ${isAlarm ? "banner " + severity : ""}" data-loss=${loss.outcome}>
    <p class=${severity ? nothing : "soft"}>${severity ? mark(severity) : nothing} ${label} ${isAlarm ? html`<strong>${loss.text}</strong>` : loss.text}</p>
  </div>`;
}

// The details of a switchover or failover. They follow its lossOutcome.
export function outcome({ outageMillis, outageIsLowerBound, dataLoss, unconfirmedCommits }) {
  return html`${Number.isInteger(outageMillis) ? html`<p class="outage">Writes stopped for ${outageIsLowerBound ? "at least " : ""}<strong>${preciseDuration(outageMillis)}</strong>.</p>` : nothing}
  ${dataLoss ? html`<p>${mark("warning")} Data loss: ${dataLoss}</p>` : nothing}
  ${unconfirmedCommits ? html`<p>${unconfirmedCommits}</p>` : nothing}`;
}

// One step for each data centre: when its last store had the new master.
function deliverySteps({ delivered, unreachable }) {
  const steps = Object.entries(delivered).map(([node, stores]) => {
    const missing = Object.keys(stores).filter((store) => !stores[store]);
    const times = Object.values(stores);
    if (missing.length) {
      return { type: "undelivered", text: node + " has not written it to " + missing.join(", ") };
    }
    const skipping = Object.keys(stores).filter((store) => stores[store] === "skipped");
    if (skipping.length) {
      return { type: "skipped", text: `${node} skipped this master: ${skipping.join(", ")} confirmed only a later change` };
    }
    return times.includes("unknown")
      ? { type: "delivered", text: node + " has this master or a later one, since an unknown time" }
      : { type: "delivered", text: node + " has the new master", time: new Date(Math.max(...times.map(Date.parse))).toISOString() };
  });
  return [...steps, ...unreachable.map((node) => ({ type: "unknown", text: node + " does not respond" }))];
}

// An item of GET /v1/history. Only the newest, at index 0, has its timeline unfolded.
export function change(item, index) {
  const steps = item.timeline.length ? item.timeline : [{ time: item.time, type: "published", text: item.to }];
  return html`<li class="card change">
    <p><strong class="kind">${item.kind}</strong> ${clusterLink(item.cluster)}: <code>${item.from}</code> → <code>${item.to}</code></p>
    <p class="soft">${ago(item.time)} · ${time(item.time)}${item.by ? " · by " + item.by : ""}${item.reason && item.reason !== item.kind ? " · " + item.reason : ""}</p>
    ${lossOutcome(item.loss)} ${outcome(item)}
    <details ?open=${index === 0}><summary>Timeline</summary>${timeline([...steps, ...deliverySteps(item)])}</details>
  </li>`;
}
