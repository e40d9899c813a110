// @ts-check
// The cluster at one moment of the recording. Nothing here knows a rule of the protocols.

/** A message that takes longer has been held up. */
const USUAL_FLIGHT = 50e3;
/** For how long a message that never arrives is shown. */
const LOST_FLIGHT = 20e3;
const HEARTBEAT = 14;

/** The kinds of Raft's messages as a script names them, by raft::MessageType. */
const MESSAGE_KINDS = ["", "pre-vote", "pre-vote-reply", "vote", "vote-reply", "append",
  "append-reply", "heartbeat", "heartbeat-reply"];

/**
 * @typedef {object} Flight A message of Raft, or a call to a leader that has no reply yet.
 * @property {number} at
 * @property {number} took negative: it never arrives
 * @property {number} shard
 * @property {number} from
 * @property {number} to
 * @property {string} kind as a script names it; empty if it cannot be held
 * @property {boolean} isHeld by a line of the script
 * @property {string} label a few letters
 * @property {string} words
 */

/** @param {number} shard */
function shardName(shard) {
  const own = RUN.script?.shards ?? RUN.shards;
  return shard < own ? `shard ${shard}` : `shard ${shard - own} of site 1`;
}

/** @param {number} node */
function isOfStandby(node) {
  return Boolean(RUN.script) && RUN.shards > RUN.script.shards && node > RUN.script.nodes;
}

/**
 * The rows of a table up to this time.
 * @param {Columns} table
 * @param {number} at
 */
function rowsUntil(table, at) {
  const rows = [];
  for (let row = 0; row < table.length && table.at[row] <= at; ++row) rows.push(row);
  return rows;
}

/**
 * @param {number} node
 * @param {number} at
 * @returns {{exists: boolean, runs: boolean, since: number, trouble: string}}
 */
function processAt(node, at) {
  const life = LIVES[node].findLast((each) => each.from <= at);
  if (!life) return {exists: false, runs: false, since: 0, trouble: "not started"};
  const runs = life.how < 0 || at < life.to;
  const isPaused = PAUSES[node].some((pause) => pause.from <= at && at < pause.to);
  const ending = ["stopped", "halted", "killed", "no power"][life.how];
  const trouble = !runs ? ending : isPaused ? "paused" : "";
  return {exists: true, runs, since: life.from, trouble};
}

/**
 * What its roles do not show, such as "standby"; mostly empty.
 * @param {number} node
 * @param {number} at
 * @returns {string}
 */
function conditionAt(node, at) {
  const row = rowsUntil(CONDITIONS, at).findLast((each) => CONDITIONS.node[each] === node);
  return row === undefined ? "" : RUN.texts[CONDITIONS.text[row]];
}

/**
 * The links that are blocked, each as "FROM TO".
 * @param {number} at
 */
function blockedAt(at) {
  /** @type {Map<string, number>} */
  const blocks = new Map();
  for (const row of rowsUntil(CUTS, at)) {
    const link = `${CUTS.from[row]} ${CUTS.to[row]}`;
    if (CUTS.from[row] === 0) blocks.clear();
    else blocks.set(link, Math.max(0, (blocks.get(link) ?? 0) + (CUTS.on[row] ? 1 : -1)));
  }
  return new Set([...blocks.keys()].filter((link) => blocks.get(link)));
}

/**
 * @typedef {object} Replica
 * @property {number} node
 * @property {Log | null} log null while a new process has not opened it
 * @property {number} role as in ROLES; -1: it does not run
 * @property {number} term
 * @property {string} words
 */

/**
 * @param {number} shard
 * @param {number} at
 * @returns {Replica[]}
 */
function replicasAt(shard, at) {
  const members = rowsUntil(MEMBERS, at).findLast((row) => MEMBERS.shard[row] === shard);
  /** @type {(set: Float64Array, node: number) => boolean} */
  const isIn = (set, node) => members === undefined || ((set[members] >> (node - 1)) & 1) === 1;
  const out = [];
  for (const [node, log] of logsAt(shard, momentAt(at, "").before)) {
    const process = processAt(node, at);
    if (!process.exists || !isIn(MEMBERS.all, node)) continue;
    const piece = rolesOf(shard, node).findLast((each) => each.from <= at);
    const isOpen = piece !== undefined && piece.from >= process.since;
    const role = process.runs && isOpen ? piece.role : -1;
    const name = ["follower", "pre-candidate", "candidate", "leader"][role];
    const active = role === 0 && !isIn(MEMBERS.voters, node) ? "learner" : name;
    const words = !process.runs ? "down" : isOpen ? `${active}, term ${piece.term}` : "starting";
    out.push({node, log: isOpen ? log : null, role, term: piece?.term ?? 0, words});
  }
  return out;
}

/** @param {number} row */
function messageFlight(row) {
  const m = /** @type {Record<string, number>} */ (messageAt(row));
  const last = m.index + m.entries;
  const append = m.entries === 0 ? `have ${last}?` : `append ${last}`;
  /** @type {Record<number, string>} */
  const labels = {2: "pre-vote?", 4: "would vote", 5: "would not", 6: "vote?", 8: "vote: yes",
    9: "vote: no", 10: append, 12: `ack ${m.index}`, 13: `lacks ${m.index}`, 18: "take over"};
  const {at, took, shard, from, to} = m;
  const kind = MESSAGE_KINDS[m.kind >> 1] ?? "";
  const label = labels[m.kind] ?? "", isHeld = HELD_UNTIL.has(row);
  return {at, took, shard, from, to, kind, isHeld, label, words: messageWords(m)};
}

/** @param {number} row */
function callFlight(row) {
  const [at, took, shard, from, to] = ["at", "took", "shard", "from", "to"].map(
    (name) => CALLS[name][row]);
  const label = RUN.texts[CALLS.text[row]];
  const words = from === to
    ? `node ${from} asks its own replica: ${label}`
    : `node ${from} → node ${to}: ${label}`;
  return {at, took, shard, from, to, kind: "request", isHeld: false, label, words};
}

/**
 * @param {number} at
 * @param {number[]} shards
 * @returns {Flight[]}
 */
function flightsAt(at, shards) {
  const out = [];
  for (const row of shards.flatMap((shard) => SENT_OF[shard])) {
    const sent = SENT.at[row];
    if (sent > at) continue;
    let end = sent + (SENT.took[row] < 0 ? LOST_FLIGHT : SENT.took[row]);
    // A held message waits in its sender, and dies with it.
    const release = SENT.took[row] < 0 ? HELD_UNTIL.get(row) : undefined;
    const life = release && LIVES[SENT.from[row]].findLast((each) => each.from <= sent);
    if (life) end = Math.min(release, life.to);
    if (at < end) out.push(messageFlight(row));
  }
  for (const row of rowsUntil(CALLS, at)) {
    const caller = processAt(CALLS.from[row], at);
    const isOpen = CALLS.took[row] < 0 || at < CALLS.at[row] + CALLS.took[row];
    if (isOpen && caller.runs && caller.since <= CALLS.at[row] &&
        CALLS.from[row] !== CALLS.to[row] && shards.includes(CALLS.shard[row]))
      out.push(callFlight(row));
  }
  // A sender repeats what gets no answer.
  const firsts = new Map(out.toReversed().map((each) => [`${each.shard} ${each.words}`, each]));
  return [...firsts.values()].sort((a, b) => a.at - b.at);
}

/**
 * @typedef {object} Transaction
 * @property {string} id
 * @property {string} name
 * @property {Map<number, {state: string, writes: string, locks: string}>} shards
 */

/**
 * In the order of their first entries.
 * @param {number} at
 * @returns {Transaction[]}
 */
function transactionsAt(at) {
  /** @type {Map<string, Transaction>} */
  const all = new Map();
  for (const row of rowsUntil(TRANSACTIONS, at)) {
    const [id, name, state, writes, locks] = ["id", "name", "state", "writes", "locks"].map(
      (column) => RUN.texts[TRANSACTIONS[column][row]]);
    const {shards} = all.get(id) ?? {shards: new Map()};
    const shard = TRANSACTIONS.shard[row];
    shards.set(shard, {state, writes: writes || shards.get(shard)?.writes, locks});
    all.set(id, {id, name, shards});
  }
  return [...all.values()];
}
