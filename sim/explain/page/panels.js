// @ts-check
// Tables of the cluster at one moment: logs, messages, transactions and the clients' requests.

const ENTRIES_SHOWN = 5;
const ROWS_SHOWN = 6;
const TRANSACTIONS_SHOWN = 4;

/** @param {string} words */
function nothing(words) {
  return el("p", {class: "hint"}, words);
}

/**
 * @param {Log | null} log
 * @param {number} index
 */
function replicaEntry(log, index) {
  const entry = log?.entry(index);
  if (!entry) return el("td", {class: "none"}, "—");
  if (entry.gone) return el("td", {class: "none"}, "in a snapshot");
  // In a list of members, "2/4" is node 2 with its disk 4.
  const words = RUN.texts[entry.text] ?? "";
  const state = [entry.committed ? "✓ committed" : "", entry.durable ? "" : "○ not synced"];
  return el("td", {class: `entry term${entry.term % 4}${entry.durable ? "" : " volatile"}`},
    el("b", {}, `term ${entry.term}`),
    el("span", {class: "state"}, state.filter(Boolean).join(" ") || "● synced"),
    el("small", {}, /^voters /.test(words) ? words.replaceAll(/\/\d+/g, "") : words));
}

/**
 * @param {number} shard
 * @param {number} at
 */
function replicaTable(shard, at) {
  const replicas = replicasAt(shard, at);
  const last = Math.max(ENTRIES_SHOWN, ...replicas.map(({log}) => log?.last ?? 0));
  const indexes = Array.from({length: ENTRIES_SHOWN}, (_, i) => last - ENTRIES_SHOWN + 1 + i);
  /** @type {number[]} */
  const shardsOfKeys = RUN.script?.shardsOfKeys ?? [];
  const keys = RUN.script?.keys.filter(
    (/** @type {string} */ _, /** @type {number} */ i) =>
      shardsOfKeys[i] === shard % RUN.script.shards) ?? [];
  const table = listTable(
    ["replica", "synced", "committed", ...indexes.map((index) => `entry ${index}`)],
    replicas.map(({node, log, role, words}) => el("tr", {class: role < 0 && "off"},
      el("th", {scope: "row"}, `node ${node}${role === 3 ? " ★" : ""}`, el("small", {}, words),
        el("small", {}, conditionAt(node, at))),
      el("td", {class: "number"}, log ? String(log.durable) : "—"),
      el("td", {class: "number"}, log ? String(log.committed) : "—"),
      ...indexes.map((index) => replicaEntry(log, index)))));
  table.classList.add("replicas");
  table.prepend(el("caption", {},
    `Logs of ${shardName(shard)}${keys.length ? `, which has ${keys.join(", ")}` : ""}`));
  return table;
}

/**
 * @param {HTMLElement} parent
 * @param {number} at
 * @param {number[]} shards
 */
function showReplicas(parent, at, shards) {
  update(parent, ...shards.map((shard) => replicaTable(shard, at)));
}

/**
 * @param {HTMLElement} parent
 * @param {number} at
 * @param {number[]} shards
 * @param {(flight: Flight) => void} [onHold] gives each message a button
 */
function showFlights(parent, at, shards, onHold) {
  const all = flightsAt(at, shards);
  const flights = all.filter((flight) => flight.label || flight.took <= USUAL_FLIGHT);
  const heartbeatsLast = flights.toSorted((a, b) => Number(!a.label) - Number(!b.label));
  const shown = heartbeatsLast.slice(0, ROWS_SHOWN);
  const items = shown.map((flight) => {
    const isLate = flight.took > USUAL_FLIGHT && flight.kind !== "request";
    const fate = flight.kind === "request" ? "no reply yet" : flight.isHeld ? "held"
      : flight.took < 0 ? "never arrives" : isLate ? `delayed by ${span(flight.took)}` : "";
    // The time keeps update() from reusing the button of an earlier message.
    const names = {"aria-label": `Hold: ${flight.words}`, "data-sent": flight.at};
    const hold = onHold && flight.kind &&
      el("button", {...names, onclick: () => onHold(flight)}, "Hold");
    return el("li", {}, el("span", {}, `${shardName(flight.shard)}, ${flight.words}`,
      fate ? el("em", {}, ` (${fate})`) : null), hold || null);
  });
  const more = all.length - shown.length;
  update(parent, items.length ? el("ul", {class: "flights"}, ...items) : null,
    more > 0 ? nothing(`${more} more`) : all.length === 0 ? nothing("None.") : null);
}

/**
 * @param {HTMLElement} parent
 * @param {number} at
 */
function showTransactions(parent, at) {
  const all = transactionsAt(at);
  const rows = all.slice(-TRANSACTIONS_SHOWN).flatMap(({id, name, shards}) => {
    const [anchor, coordinator] = id.split(/[-.]/).map(Number);
    const title = el("th", {scope: "rowgroup", rowspan: shards.size, title: id},
      name, el("small", {}, `of node ${coordinator}`));
    const own = RUN.script?.shards ?? RUN.shards;
    return [...shards].sort(([a], [b]) => a - b).map(([shard, {state, writes, locks}], i) =>
      el("tr", {}, i === 0 ? title : null,
        el("td", {}, shardName(shard), shard % own === anchor ? el("small", {}, "anchor") : null),
        el("td", {}, writes),
        el("td", {class: `outcome ${state.split(":")[0]}`}, state),
        el("td", {}, locks || "—")));
  });
  const headings = ["attempt", "shard", "writes", "state", "locks"];
  update(parent, rows.length ? listTable(headings, rows) : nothing("None so far."));
}

/**
 * @param {HTMLElement} parent
 * @param {number} at
 */
function showRequests(parent, at) {
  const rows = rowsUntil(REQUESTS, at).slice(-ROWS_SHOWN).map((row) => {
    const isOpen = REQUESTS.took[row] < 0 || at < REQUESTS.at[row] + REQUESTS.took[row];
    const status = REQUESTS.status[row];
    const wrong = isOpen ? -1 : WRONG.request.indexOf(row);
    const text = RUN.texts[REQUESTS.answer[row]];
    const told = RUN.script ? text : `${status || "no answer"} ${text}`;
    const style = isOpen ? "open" : wrong >= 0 ? "wrong" : status && status < 400 ? "ok" : "failed";
    const mark = {open: "… waiting", wrong: "✕ WRONG: ", ok: "✓ ", failed: "– "}[style];
    return el("tr", {},
      el("td", {class: "number"}, clock(REQUESTS.at[row], 1e3)),
      el("td", {}, RUN.texts[REQUESTS.text[row]], el("small", {}, `at node ${REQUESTS.node[row]}`)),
      el("td", {class: `told ${style}`}, isOpen ? mark : mark + told,
        wrong >= 0 ? el("small", {}, RUN.texts[WRONG.text[wrong]]) : null));
  });
  const headings = ["sent", "request", "the client was told"];
  update(parent, rows.length ? listTable(headings, rows) : nothing("None so far."));
}
