// @ts-check
// The events at which the reader can stop, in the order of their times.

/** @typedef {{at: number, words: string}} Happening */

const READ_ROUND = 150e3;

const PHASES = /** @type {Record<string, string>} */ ({
  prepare: "the nodes start",
  clock: "the plan begins",
  end: "the plan is over: from here on the simulator acts by itself",
  judge: "the last checks run",
});

/**
 * Heartbeats count only while they may confirm a client's read. The reads that nodes do for
 * themselves are left out.
 * @param {number[]} shards
 * @returns {Happening[]}
 */
function happeningsOf(shards) {
  /** @type {Happening[]} */
  const out = [];
  /** @type {(table: Columns, each: (row: number) => void) => void} */
  const forRows = (table, each) => rowsUntil(table, Infinity).forEach(each);
  /** @type {(at: number, words: string, shard?: number) => void} */
  const add = (at, words, shard) => {
    const prefix = shard === undefined || shards.length === 1 ? "" : `${shardName(shard)}: `;
    if (at >= 0) out.push({at, words: prefix + words});
  };
  forRows(NOTES, (row) => {
    const text = RUN.texts[NOTES.text[row]];
    add(NOTES.at[row], PHASES[text] ?? text);
  });
  if (RUN.script) forRows(STRUCK, (row) => add(STRUCK.at[row], RUN.texts[STRUCK.c[row]]));
  else for (const fault of FAULTS_SEEN) add(fault.at, fault.text);
  LIVES.forEach((lives, node) => {
    for (const life of lives) {
      add(life.from, `node ${node} starts`);
      if (life.how >= 0) add(life.to, `node ${node} ${ENDS[life.how]}`);
    }
  });
  forRows(REQUESTS, (row) => {
    const at = REQUESTS.at[row], node = REQUESTS.node[row];
    if (!RUN.script && !shards.includes(REQUESTS.shard[row])) return;
    add(at, `a client asks node ${node}: ${RUN.texts[REQUESTS.text[row]]}`);
    const told = RUN.script ? RUN.texts[REQUESTS.answer[row]] : requestWords(row);
    const took = REQUESTS.took[row];
    if (took >= 0) add(at + took, `the client of node ${node}: ${told}`);
  });
  forRows(CALLS, (row) => {
    const {at, took, shard, from, to, label, words} = callFlight(row);
    const reply = RUN.texts[CALLS.reply[row]];
    // A node looks for a leader many times a second.
    if (!shards.includes(shard) || ["not_leader", "unavailable"].includes(reply)) return;
    add(at, words, shard);
    const whose = from === to ? "its own replica" : `node ${to}`;
    if (took >= 0) add(at + took, `node ${from}: ${label} at ${whose} ends: ${reply}`, shard);
  });
  const reads = rowsUntil(REQUESTS, Infinity)
    .filter((row) => RUN.script && RUN.texts[REQUESTS.text[row]].startsWith("read"))
    .map((row) => [REQUESTS.at[row], Math.min(REQUESTS.took[row], READ_ROUND)])
    .map(([from, took]) => ({from, to: from + took}));
  for (const shard of shards) {
    for (const row of STEPS_OF[shard]) {
      if (![HELD, SERVED, AUDITED].includes(STEPS.what[row]))
        add(STEPS.at[row], stepWords(row), shard);
    }
    for (const row of SENT_OF[shard]) {
      const at = SENT.at[row];
      if (SENT.kind[row] < HEARTBEAT || reads.some(({from, to}) => from <= at && at < to))
        add(at, messageFlight(row).words, shard);
    }
  }
  if (RUN.violation) add(RUN.violation.at, `VIOLATION: ${REPORT.detail}`);
  return out.sort((a, b) => a.at - b.at);
}
