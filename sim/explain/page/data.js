// The run: columns of typed arrays, made from the tables of sim/explain/recorder.h.

/** @typedef {Record<string, Float64Array> & {length: number}} Columns */
/** @typedef {{from: number, to: number, how: number, text: string}} Life */
/** @typedef {{at: number, to: number, name: string, nodes: number[], text: string}} SeenFault */

// All of these are set by load().
/** @type {any} */
let RUN;
/** @type {any} */
let REPORT;
let STEPS = columns([], "at", 0);
let SENT = columns([], "at", 0);
let PROCESSES = columns([], "at", 0);
let STRUCK = columns([], "at", 0);
let CUTS = columns([], "at", 0);
let REQUESTS = columns([], "at", 0);
let NOTES = columns([], "at", 0);
let CALLS = columns([], "at", 0);
let TRANSACTIONS = columns([], "at", 0);
let WRONG = columns([], "at", 0);
let MEMBERS = columns([], "at", 0);
let CONDITIONS = columns([], "at", 0);
/** @type {Map<number, number>} when a script stops holding each message, by its row */
let HELD_UNTIL;
/** @type {number[][]} the rows of each shard */
let STEPS_OF;
/** @type {number[][]} */
let SENT_OF;
/** @type {Life[][]} by node: when it ran */
let LIVES;
/** @type {Life[][]} */
let PAUSES;
/** @type {SeenFault[]} */
let FAULTS_SEEN;
/** @type {Map<string, number>} the command of each entry, by shard, index and term */
let ORDERS;
let END = 0;
// All faults end with the clients' work.
let LAST_PHASE = 0;
// Whether the violation was found only by the checks after the run.
let JUDGED = false;

// The times of a script count from its start, as its lines do.
function load(run) {
  RUN = run;
  REPORT = run.report;
  const notes = columns(run.notes, "at node text", 0);
  const origin = run.script ? (beginOfPhase(notes, "clock") ?? 0) : 0;
  if (run.violation) RUN = {...run, violation: {...run.violation, at: run.violation.at - origin}};
  STEPS = columns(run.steps, "at node shard what index term extra", origin);
  SENT = columns(run.messages, "at took shard kind from to term index entries", origin);
  PROCESSES = columns(run.processes, "at node what extra text", origin);
  STRUCK = columns(run.faults, "at name a b c d", origin);
  CUTS = columns(run.cuts, "at from to on", origin);
  REQUESTS = columns(run.requests, "at took client node text shard status version answer", origin);
  NOTES = columns(run.notes, "at node text", origin);
  CALLS = columns(run.calls, "at took shard from to text reply", origin);
  TRANSACTIONS = columns(run.transactions, "at shard id name state writes locks", origin);
  WRONG = columns(run.wrongAnswers, "at request text", origin);
  MEMBERS = columns(run.members, "at shard voters all", origin);
  CONDITIONS = columns(run.conditions, "at node text", origin);
  const held = columns(run.held, "at row time", origin);
  HELD_UNTIL = new Map([...held.row].map((row, i) => [row, held.at[i] + held.time[i]]));
  if (run.script) RUN.clients = Math.max(0, ...REQUESTS.client);
  STEPS_OF = byShard(STEPS);
  SENT_OF = byShard(SENT);
  END = Math.max(
    RUN.violation ? RUN.violation.at : 0,
    run.script ? run.script.length : 0,
    ...[STEPS, SENT, PROCESSES, STRUCK, NOTES].map((t) => (t.length ? t.at[t.length - 1] : 0)),
    1,
  );
  LAST_PHASE = beginOfPhase(NOTES, "end") ?? END;
  JUDGED = NOTES.length > 0 && RUN.texts[NOTES.text[NOTES.length - 1]] === "judge";
  loadLives();
  FAULTS_SEEN = [...cutsSeen(), ...faultsSeen()].sort((a, b) => a.at - b.at);
  ORDERS = new Map();
  for (let row = 0; row < STEPS.length; ++row) {
    if (STEPS.what[row] !== APPENDED) continue;
    ORDERS.set(`${STEPS.shard[row]} ${STEPS.index[row]} ${STEPS.term[row]}`, STEPS.extra[row]);
  }
}

function beginOfPhase(notes, phase) {
  const row = notes.text.findIndex((text, i) => notes.node[i] === 0 && RUN.texts[text] === phase);
  return row < 0 ? null : notes.at[row];
}

/** @returns {Columns} */
function columns(cells, header, origin) {
  const names = header.split(" ");
  const length = cells.length / names.length;
  const out = {length};
  names.forEach((name, column) => {
    const values = (out[name] = new Float64Array(length));
    for (let row = 0, cell = column; row < length; ++row, cell += names.length)
      values[row] = cells[cell];
  });
  if (length > 0) out.at[0] -= origin;
  for (let row = 1; row < length; ++row) out.at[row] += out.at[row - 1];
  return out;
}

const STARTED = 0,
  ELECTED = 1,
  APPENDED = 2,
  DURABLE = 3,
  VOTED = 4,
  COMMITTED = 5,
  APPLIED = 6,
  INSTALLED = 7,
  SERVED = 8,
  HELD = 9,
  ROLE = 10,
  AUDITED = 11;

function messageAt(row) {
  const message = {row};
  for (const name of ["at", "took", "shard", "kind", "from", "to", "term", "index", "entries"])
    message[name] = SENT[name][row];
  return message;
}

// The rows of each shard, in order.
function byShard(table) {
  const rows = Array.from({length: RUN.shards}, () => []);
  for (let row = 0; row < table.length; ++row) rows[table.shard[row]].push(row);
  return rows;
}

// The first position in `rows` whose time is not before `at`.
function firstFrom(rows, times, at) {
  let low = 0,
    high = rows.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[rows[middle]] < at) low = middle + 1;
    else high = middle;
  }
  return low;
}

function loadLives() {
  LIVES = Array.from({length: RUN.nodes + 1}, () => []);
  PAUSES = Array.from({length: RUN.nodes + 1}, () => []);
  for (let row = 0; row < PROCESSES.length; ++row) {
    const node = PROCESSES.node[row],
      at = PROCESSES.at[row],
      what = PROCESSES.what[row];
    if (node > RUN.nodes) continue; // the spare machine of a drill
    if (what === 1) {
      LIVES[node].push({from: at, to: END, how: -1, text: ""});
    } else if (what === 2) {
      PAUSES[node].push({from: at, to: at + PROCESSES.extra[row]});
    } else {
      const ending = {to: at, how: PROCESSES.extra[row], text: RUN.texts[PROCESSES.text[row]]};
      Object.assign(LIVES[node].at(-1) ?? {}, ending);
      for (const pause of PAUSES[node]) pause.to = Math.min(pause.to, at);
    }
  }
}

// Faults with their descriptions and end times.
function faultsSeen() {
  const out = [];
  for (let row = 0; row < STRUCK.length; ++row) {
    const kind = RUN.texts[STRUCK.name[row]],
      at = STRUCK.at[row];
    const name = kind === "action" ? RUN.texts[STRUCK.d[row]] : kind;
    // Those are shown as the network saw them.
    if (["partition", "one_way", "heal"].includes(name)) continue;
    if (kind === "action" && ["cut", "mute"].includes(name)) continue;
    const words = FAULTS[kind] || (() => [[], 0, name]);
    const [nodes, ms, text] = words(STRUCK.a[row], STRUCK.b[row], STRUCK.c[row], STRUCK.d[row]);
    const pause = name === "pause" ? PAUSES[nodes[0]]?.find((each) => each.from === at) : null;
    const to = Math.min(pause?.to ?? at + ms * 1000, Math.max(at, LAST_PHASE));
    out.push({at, to, name, nodes, text});
  }
  return out;
}

// Partitions: links that were blocked together, until the last of them was restored.
function cutsSeen() {
  const cuts = [];
  for (let row = 0; row < CUTS.length; ++row) {
    const at = CUTS.at[row],
      link = `${CUTS.from[row]} ${CUTS.to[row]}`;
    const last = cuts[cuts.length - 1];
    if (CUTS.on[row]) {
      if (last && last.at === at) last.links.add(link);
      else cuts.push({at, to: END, links: new Set([link]), open: new Set()});
      cuts[cuts.length - 1].open.add(link);
      continue;
    }
    for (const cut of cuts.filter((c) => c.open.size > 0).reverse()) {
      const all = CUTS.from[row] === 0;
      if (!all && !cut.open.delete(link)) continue;
      if (all) cut.open.clear();
      if (cut.open.size === 0) cut.to = at;
      if (!all) break;
    }
  }
  return cuts.map(({at, to, links}) => ({at, to, ...cutWords([...links])}));
}

function cutWords(links) {
  const pairs = links.map((link) => link.split(" ").map(Number));
  const outside = pairs.filter(([from]) => from === pairs[0][0]).map(([, to]) => to);
  const inside = [...new Set(pairs.map(([from]) => from))].filter((n) => !outside.includes(n));
  if (!links.includes(`${outside[0]} ${inside[0]}`)) {
    const text = `what ${nodesWords(inside)} sent to ${nodesWords(outside)} does not arrive`;
    return {name: "one_way", nodes: inside, text};
  }
  const [few, many] = inside.length <= outside.length ? [inside, outside] : [outside, inside];
  const text = `${nodesWords(few)} cut off from ${nodesWords(many)}`;
  return {name: "partition", nodes: few, text};
}

// The replicas of a shard: the nodes that have read its log.
/** @returns {number[]} */
function replicasOf(shard) {
  const nodes = new Set();
  for (const row of STEPS_OF[shard]) nodes.add(STEPS.node[row]);
  return [...nodes].sort((a, b) => a - b);
}

// The roles of a node in a shard: {from, to, role, term}. Nothing while it does not run.
/** @returns {{from: number, to: number, role: number, term: number}[]} */
function rolesOf(shard, node) {
  const out = [];
  let term = 0;
  const next = (at, role) => {
    const last = out[out.length - 1];
    if (last && last.to > at) last.to = at;
    const life = LIVES[node].find((l) => l.from <= at && at <= l.to);
    out.push({from: at, to: life ? life.to : END, role, term});
  };
  for (const row of STEPS_OF[shard]) {
    if (STEPS.node[row] !== node) continue;
    const what = STEPS.what[row],
      at = STEPS.at[row],
      last = out[out.length - 1];
    const newer = STEPS.term[row] > term;
    if (newer || what === STARTED) term = STEPS.term[row];
    if (what === STARTED) next(at, 0);
    else if (what === ROLE) next(at, STEPS.extra[row]);
    else if (newer && last && at <= last.to) next(at, last.role);
  }
  return out.filter((piece) => piece.to > piece.from || piece === out[out.length - 1]);
}
