// Dialogs for changes. Each describes the effect and needs a confirmation.

import { send, token } from "./api.js";
import { el, servers, shown } from "./views.js";

const dialog = document.getElementById("dialog");
const form = document.getElementById("dialog-form");
const error = document.getElementById("dialog-error");
const confirmButton = document.getElementById("dialog-yes");
let run = async () => {};
let updateText = () => {};

document.getElementById("dialog-no").addEventListener("click", () => dialog.close());
form.addEventListener("input", () => updateText());
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  confirmButton.disabled = true;
  error.hidden = true;
  try {
    await run(Object.fromEntries(new FormData(form)));
    dialog.close();
  } catch (e) {
    error.textContent = shown(e.message) + (e.status === 401 ? " Enter a token first." : "");
    error.hidden = false;
  } finally {
    confirmButton.disabled = false;
  }
});

function openDialog({ title, text, fields = [], content = [], button, action }) {
  dialog.classList.toggle("wide", content.length > 0);
  document.getElementById("dialog-title").textContent = shown(title);
  document.getElementById("dialog-fields").replaceChildren(
    ...fields.map((field) =>
      el("label", {}, field.label, el("input", { name: field.name, type: field.type ?? "text", required: field.required, value: field.value, autocomplete: "off", spellcheck: "false", placeholder: field.placeholder }))
    ),
    ...content
  );
  document.getElementById("dialog-no").hidden = content.length > 0;
  error.hidden = true;
  // the text depends on the values entered so far
  updateText = () => {
    const values = Object.fromEntries(new FormData(form));
    document.getElementById("dialog-text").textContent = shown(typeof text === "function" ? text(values) : text);
  };
  updateText();
  confirmButton.textContent = button;
  run = action;
  dialog.showModal();
}

export function actions(refresh) {
  const part = (alias) => "v1/clusters/" + encodeURIComponent(alias);
  return {
    publish: (cluster) =>
      openDialog({
        title: "Publish a master for " + cluster.alias,
        text: (values) =>
          "The master of " + cluster.alias + " changes in every store from " + cluster.master + " to " + (values.master?.trim() || "the server entered below") + ". No database is changed: the new master must already be writable. The request is rejected if the master is no longer " + cluster.master + ".",
        fields: [
          { name: "master", label: "New master", placeholder: "host:port", required: true },
          { name: "reason", label: "Reason, for the history" },
        ],
        button: "Publish",
        action: async (values) => {
          await send("PUT", part(cluster.alias) + "/master", { master: values.master.trim(), expected: cluster.master, reason: values.reason });
          refresh();
        },
      }),
    servers: async (cluster) => {
      let content = [];
      let text = "";
      try {
        const topology = await send("GET", part(cluster.alias) + "/topology");
        content = [servers(topology)];
        text = topology.message + (topology.blank ? ". The keys are empty until a master is published." : "");
      } catch (e) {
        text = e.message;
      }
      openDialog({ title: "Servers of " + cluster.alias, text, content, button: "Close", action: async () => {} });
    },
    // A switchover or failover, confirmed after a dry run. If candidate is undefined, the leader chooses one.
    reparent: async (topology, kind, candidate) => {
      const path = part(topology.alias) + "/" + kind;
      const isFailover = kind === "failover";
      let plan;
      try {
        plan = await send("POST", path, { candidate, dryRun: true });
      } catch (e) {
        plan = { blockers: [{ message: e.message }] };
      }
      const blockers = plan.blockers.map((blocker) => blocker.message + (blocker.command ? "; run " + blocker.command : "") + (blocker.name ? " (" + blocker.name + ")" : ""));
      const loss = plan.lostTransactions > 0 ? "At least " + plan.lostTransactions + " transactions exist only on the old master, and will be lost. " : "As of the last probe, " + plan.to + " has all transactions of the old master. ";
      openDialog({
        title: (isFailover ? "Failover of " : "Switchover of ") + topology.alias,
        text: blockers.length
          ? (blockers.length > 1 ? "Blockers: " : "Blocker: ") + blockers.join("; ")
          : isFailover
            ? plan.to + " is promoted in place of " + topology.master + ". " + loss + "Make sure that " + topology.master + " is down or fenced: applications that still reach it would cause a split brain."
            : topology.master + " is demoted, " + plan.to + " is promoted, and the other servers are repointed to it. Writes pause briefly; no transaction is lost.",
        button: blockers.length ? "Close" : isFailover ? "Start failover" : "Start switchover",
        action: async () => {
          if (!blockers.length) {
            await send("POST", path, { candidate: plan.to });
            refresh();
          }
        },
      });
    },
    submit: (cluster) =>
      openDialog({
        title: "Submit " + cluster.alias,
        text: "The keys of " + cluster.alias + " are written to every store again, with a new revision. The master stays " + cluster.master + ".",
        button: "Submit",
        action: async () => {
          await send("POST", part(cluster.alias) + "/submit");
          refresh();
        },
      }),
    submitAll: (count) =>
      openDialog({
        title: "Submit all clusters",
        text: "The keys of all " + count + " clusters are written to every store again, with new revisions. No master changes.",
        button: "Submit all",
        action: async () => {
          await send("POST", "v1/submit");
          refresh();
        },
      }),
    lead: (id) =>
      openDialog({
        title: "Make " + id + " the leader",
        text: "Leadership is transferred to " + id + ". Writes wait for a moment; delivery to stores continues.",
        button: "Transfer",
        action: async () => {
          await send("POST", "v1/leader", { to: id });
          refresh();
        },
      }),
    token: (changed) =>
      openDialog({
        title: "Token",
        text: token.get()
          ? "The token is kept until you close this tab. Leave the field empty to remove it."
          : "Enter a token from heliograph token create. It is kept until you close this tab, and sent to this node only.",
        fields: [{ name: "token", label: "Token", type: "password" }],
        button: "Save",
        action: async (values) => {
          token.set(values.token.trim());
          changed();
        },
      }),
  };
}
