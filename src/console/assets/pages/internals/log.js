// One shard's Raft log, live: which replica has which entry, and the terms of the entries.

import { get, path } from "../../api/http.js";
import { h } from "../../lib/dom.js";
import { bytes, capitalize, count } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { badge, body, card, empty, facts, muted, page, row, stack } from "../../ui/elements.js";
import { form, numberField } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { table } from "../../ui/table.js";
import { nodeLabel } from "../cluster/shard-map.js";

/** @import { LogEntry, Replica, ShardLog } from "../../api/types.js" */
/** @import { Tone } from "../../ui/elements.js" */

const SHOWN_ENTRIES = 16;

/** @type {Record<string, Tone | undefined>} */
const ROLES = { leader: "good", candidate: "warn", learner: "info", down: "bad" };

/** @type {Record<string, string | undefined>} */
const NOTES = {
  noop: "a new leader commits its term",
  membership: "the replicas change",
  Prepare: "a transaction locks keys",
  Decide: "a transaction is decided",
  Finish: "a transaction unlocks keys",
  Forget: "a decision is dropped",
};

/** @param {number} term */
const termColor = (term) => `color-${term % 4}`;

/** @param {Replica} replica */
const roleBadge = ({ role }) => badge(capitalize(role), ROLES[role]);

/**
 * @param {Replica} replica
 * @param {LogEntry} entry
 */
function cell({ last, commit = 0, term: seen = 0 }, { index, term }) {
  if (last !== undefined && index > last) return h("span.entry.missing");
  // A replica that is down, or has not seen the term, may have another entry at this index.
  if (seen < term) return h("span.entry.missing", "?");
  return h("span.entry", { class: `${termColor(term)} ${index > commit ? "open" : ""}` }, term);
}

/** @param {ShardLog} log */
function diagram({ replicas, entries }) {
  // The table of replicas says the same to screen readers.
  return body(
    h("div.raft", { role: "img", "aria-label": "The newest entries on each replica" },
      h("div.raft-row", h("div.raft-label", muted("Index")),
        h("div.raft-cells", entries.map(({ index }) => h("span.raft-index", { key: index },
          index < 1e4 ? index : `…${String(index).slice(-3)}`)))),
      replicas.map((replica) => h("div.raft-row", { key: replica.node },
        h("div.raft-label", h("strong", `Node ${replica.node}`), roleBadge(replica)),
        h("div.raft-cells",
          entries.map((entry) => h("span", { key: entry.index }, cell(replica, entry))))))),
    h("div.row.muted.raft-legend",
      row(h("span.entry.sample.neutral"), "Committed"),
      row(h("span.entry.sample.neutral.open"), "Written, not known to be committed"),
      row(h("span.entry.sample.missing"), "Missing")));
}

/** @param {number | undefined} value */
const position = (value) => (value === undefined ? muted("–") : count(value));

/** @param {Replica[]} replicas */
const replicasCard = (replicas) => card({ title: "Replicas" },
  table("Replicas", replicas, ({ node }) => node, [
    ["Node", ({ node }) => nodeLabel(node)],
    ["Role", roleBadge],
    ["Term", ({ term }) => position(term), "number"],
    ["Last", ({ last }) => position(last), "number"],
    ["Commit", ({ commit }) => position(commit), "number"],
    ["Applied", ({ applied }) => position(applied), "number minor"],
  ]));

const glossary = () => card({ title: "How to read this" }, body(facts([
  ["Index", "An entry's position in the log. All replicas apply the entries in this order."],
  ["Term", "The number of an election. A term has at most one leader, which alone appends."],
  ["Commit", "A majority has the entries up to here, so they survive a change of leader."],
  ["Applied", "The entries up to here have changed the replica's data."],
])));

/** @param {ShardLog} log */
const entriesCard = ({ node, entries }) => card(
  { title: "Entries", about: `As node ${node} has them, the newest first.` },
  table("Entries", entries.toReversed(), ({ index }) => index, [
    ["Index", ({ index }) => count(index), "number"],
    ["Term", ({ term }) => h("span.legend", { class: termColor(term) }, term)],
    ["Command", ({ kind }) => [h("span.mono", kind), NOTES[kind] && muted(` – ${NOTES[kind]}`)],
      "main"],
    ["Size", (entry) => bytes(entry.bytes), "number"],
  ]));

/** @param {ShardLog} log */
const logView = (log) => stack(
  card({
    title: "Replication",
    about: "Each box is an entry and shows the term in which it was written.",
    actions: badge("Live", "good"),
  }, log.entries.length > 0
    ? diagram(log)
    : empty("log", "No entries",
      "They have been applied and removed. The next write appears here.")),
  h("div.columns",
    stack(replicasCard(log.replicas), glossary()),
    log.entries.length > 0 && entriesCard(log)));

/** @param {import("../../lib/router.js").Route} route */
export const logPage = ({ path: [shard = "0"] }) => page({
  title: `Raft log of shard ${shard}`,
  about: shard === "0"
    ? "Shard 0 also holds the users and the list of nodes."
    : "A write is acknowledged once a majority of the replicas has its entry.",
  actions: h("div.inline-form", form({
    fields: numberField("Shard", "number", { min: 0, value: shard, required: true }),
    action: "Show",
    run: ({ number }) => navigate(href(["log", number])),
  })),
}, load(() => get(path`/v1/shards/${shard}/log`, { limit: SHOWN_ENTRIES }), logView,
  { every: 1000 }));
