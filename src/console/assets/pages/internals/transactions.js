// Runs a transaction and shows its steps. Below, the cluster's open transactions, live.

import { get, post } from "../../api/http.js";
import { may } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { capitalize, count, list } from "../../lib/format.js";
import { badge, body, card, empty, muted, notice, page } from "../../ui/elements.js";
import { checkbox, field, form, select, textArea } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { withState } from "../../ui/state.js";
import { PAGE_SIZE, table } from "../../ui/table.js";
import { createNamespaceButton } from "../data/namespaces.js";
import { timeline } from "./timeline.js";

/** @import { LockWait, NamespaceUsage, OpenTransaction } from "../../api/types.js" */
/** @import { Outcome } from "./timeline.js" */

/**
 * @param {import("../../ui/form.js").Values} values
 * @returns {Promise<Outcome>}
 */
async function runTransaction({ namespace, keys, value, absent }) {
  const writes = [...new Set(keys.split("\n").filter(Boolean))]
    .map((key) => ({ key, value, absent: Boolean(absent) }));
  const json = { namespace, writes, explain: true };
  return { steps: [], ...await post("/v1/transactions", { json, accept: [412] }) };
}

/** @param {NamespaceUsage[]} namespaces */
function experiment(namespaces) {
  /** @type {{ outcome?: Outcome }} */
  const initial = {};
  return withState(initial, ({ outcome }, update) => h("div.columns.with-lead",
    card({ title: "Run a transaction", about: "It really writes these keys." }, body(form({
      fields: [
        select("Namespace", "namespace", namespaces.map(({ name }) => name)),
        textArea("Keys, one per line", "keys", {
          value: "demo/cart\ndemo/order\ndemo/stock", rows: 4, required: true,
        }),
        field("Value", "value", { value: "100" }),
        checkbox("Only if the keys are absent", "absent", "Run it twice to see an abort."),
      ],
      action: "Run",
      run: async (values) => update({ outcome: await runTransaction(values) }),
    }))),
    card({ title: "Steps" }, outcome ? timeline(outcome) : empty("steps", "No transaction yet",
      "Each shard first locks its keys and votes. Once all have voted yes, the transaction is "
      + "committed, and the shards finish. Every step is an entry in a shard's Raft log."))));
}

/** @param {number} value */
const seconds = (value) => `${value.toFixed(2)} s`;

/** @param {LockWait} wait */
const lockedBy = ({ namespace, bucket, key, prefix }) =>
  [namespace ?? bucket, key ?? prefix].filter(Boolean).join("/") || "A transaction's name";

/**
 * @param {object} answer
 * @param {OpenTransaction[]} answer.transactions
 * @param {LockWait[]} answer.waits
 * @param {{ node: number }[]} answer.silent_nodes
 */
const openTransactions = ({ transactions, waits, silent_nodes: silent }) => [
  silent.length > 0 && body(notice("warn",
    `Shards led by these nodes are missing: ${list(silent.map(({ node }) => node))}.`)),
  transactions.length === 0
    ? body(muted("None at this moment. Most last only a few milliseconds."))
    : table("Open transactions", transactions.slice(0, PAGE_SIZE), (it) => `${it.id} ${it.shard}`, [
      ["Transaction", ({ id }) => h("span.mono", id), "main"],
      ["Shard", ({ shard }) => shard, "number"],
      ["State", ({ state }) => badge(capitalize(state), state === "decided" ? "good" : "info")],
      ["Coordinator", ({ coordinator }) => `Node ${coordinator}`, "minor"],
      ["Locked keys", ({ locked_keys: keys }) => count(keys ?? 0), "number minor"],
      ["Age", ({ age_s: age }) => seconds(age), "number"],
    ]),
  waits.length > 0 && h("div", table("Waits", waits.slice(0, PAGE_SIZE), JSON.stringify, [
    ["Requests wait for", (wait) => h("span.name", lockedBy(wait)), "main"],
    ["Shard", ({ shard }) => shard, "number"],
    ["Locked by", (wait) => h("span.mono", wait.held_by.join(", ")), "minor"],
    ["Requests", ({ requests }) => count(requests), "number"],
    ["Longest wait", (wait) => seconds(wait.longest_s), "number"],
  ])),
];

export const transactionsPage = () => page({
  title: "Transactions",
  about: "Keys in several shards change together by two-phase commit.",
},
load(() => get("/v1/kv", { limit: 1000 }), ({ namespaces }) => (namespaces.length > 0
  ? experiment(namespaces)
  : card({}, empty("braces", "A transaction needs a namespace", "Create one to experiment in.",
    createNamespaceButton())))),
may("ViewStatus") && card({
  title: "Open transactions", about: "In the whole cluster.", actions: badge("Live", "good"),
}, load(() => get("/v1/transactions"), openTransactions, { every: 1000 })));
