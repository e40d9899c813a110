// The logs of a shard's replicas as they were at a moment.

class Log {
  constructor() {
    this.start = this.last = this.durable = this.committed = this.applied = 0;
    this.term = this.vote = 0;
    this.terms = []; // by index
    this.texts = [];
  }
  cut(last) {
    this.last = last;
    this.terms.length = this.texts.length = last + 1;
    this.durable = Math.min(this.durable, last);
  }
  put(index, term, text) {
    this.terms[index] = term;
    this.texts[index] = text;
    this.last = index;
  }
  take(row) {
    const index = STEPS.index[row],
      term = STEPS.term[row],
      extra = STEPS.extra[row];
    switch (STEPS.what[row]) {
      case STARTED:
        this.cut(index);
        this.start = this.committed = this.applied = index;
        this.last = this.durable = extra;
        break;
      case HELD:
        for (let i = index; i <= extra; ++i)
          this.put(i, term, ORDERS.get(`${STEPS.shard[row]} ${i} ${term}`));
        break;
      case APPENDED:
        this.cut(Math.min(this.last, index - 1));
        this.put(index, term, extra);
        break;
      case DURABLE:
        if (this.terms[index] === term) this.durable = Math.max(this.durable, index);
        break;
      case VOTED:
        [this.term, this.vote] = [term, extra];
        break;
      case COMMITTED:
        this.committed = index;
        break;
      case APPLIED:
        this.applied = index;
        break;
      case INSTALLED:
        if (this.terms[index] !== term) this.cut(index);
        this.start = this.applied = index;
        this.last = Math.max(this.last, index);
        this.committed = Math.max(this.committed, index);
        this.durable = Math.max(this.durable, index);
        break;
    }
  }
  entry(index) {
    if (index > this.last) return null;
    if (index <= this.start && this.terms[index] === undefined) return {gone: true};
    return {
      term: this.terms[index],
      text: this.texts[index],
      durable: index <= this.durable,
      committed: index <= this.committed,
      applied: index <= this.applied,
    };
  }
}

// The logs after the first `count` steps of the run.
/** @returns {Map<number, Log>} */
function logsAt(shard, count) {
  const logs = new Map(replicasOf(shard).map((node) => [node, new Log()]));
  for (const row of STEPS_OF[shard]) {
    if (row >= count) break;
    logs.get(STEPS.node[row]).take(row);
  }
  return logs;
}

// The steps that belong to a start: the log's entries, then term and vote.
function endOfStart(row) {
  let end = row + 1;
  while (end < STEPS.length && STEPS.what[end] === HELD) ++end;
  return end < STEPS.length && STEPS.what[end] === VOTED ? end + 1 : end;
}

function voteFound(row) {
  const vote = endOfStart(row) - 1;
  if (STEPS.what[vote] !== VOTED || !STEPS.term[vote]) return "";
  const whom = STEPS.extra[vote] ? `its vote for node ${STEPS.extra[vote]}` : "no vote";
  return `, with term ${STEPS.term[vote]} and ${whom}`;
}

// The states that a shard's replicas had after this entry, up to this step: nodes by hash.
function statesAt(shard, index, until = Infinity) {
  const states = new Map();
  for (const row of STEPS_OF[shard]) {
    if (row > until) break;
    if (STEPS.what[row] !== AUDITED || STEPS.index[row] !== index) continue;
    const hash = RUN.texts[STEPS.extra[row]];
    states.set(hash, (states.get(hash) || new Set()).add(STEPS.node[row]));
  }
  return states;
}

function others(row) {
  const states = statesAt(STEPS.shard[row], STEPS.index[row], row);
  states.delete(RUN.texts[STEPS.extra[row]]);
  return [...states]
    .map(([hash, nodes]) => `, but ${nodesWords([...nodes])} had ${hash.slice(0, 6)}…`)
    .join("");
}

function stepWords(row) {
  const node = `node ${STEPS.node[row]}`,
    index = STEPS.index[row],
    term = STEPS.term[row];
  const extra = STEPS.extra[row];
  switch (STEPS.what[row]) {
    case STARTED:
      return `${node} has read its log, which ends at ${extra}` + voteFound(row);
    case ELECTED:
      return `${node} becomes leader of term ${term}; its log ends at ${index}`;
    case APPENDED:
      return `${node} appends entry ${index} of term ${term}: ${RUN.texts[extra]}`;
    case DURABLE:
      return `the disk of ${node} has the log up to ${index}`;
    case VOTED:
      return extra
        ? `${node} votes for node ${extra} in term ${term}`
        : `${node} enters term ${term}`;
    case COMMITTED:
      return `${node} considers everything up to ${index} committed`;
    case APPLIED:
      return `${node} applies entry ${index}`;
    case INSTALLED:
      return `${node} installs a snapshot of the state after ${index}`;
    case SERVED:
      return `${node} serves a read from the state after ${index}`;
    case HELD:
      return `${node} had entries ${index} to ${extra} of term ${term} on disk`;
    case AUDITED:
      return `${node} has the state ${RUN.texts[extra].slice(0, 6)}… after ${index}${others(row)}`;
    default:
      return `${node}: ${ROLES[extra]} in term ${term}`;
  }
}

function requestWords(row) {
  const status = REQUESTS.status[row],
    version = REQUESTS.version[row];
  const answer = RUN.texts[REQUESTS.answer[row]];
  return (
    `client ${REQUESTS.client[row]} → node ${REQUESTS.node[row]}: ` +
    RUN.texts[REQUESTS.text[row]] +
    " → " +
    (REQUESTS.took[row] < 0 ? "no answer yet" : status ? status : "no answer") +
    (answer ? " " + answer : "") +
    (version ? `, version ${version}` : "")
  );
}

// A moment of the run: the first `before` steps have happened; with the step that follows, `after`.
function momentOfStep(row) {
  return {
    at: STEPS.at[row],
    before: row,
    after: STEPS.what[row] === STARTED ? endOfStart(row) : row + 1,
    node: STEPS.node[row],
    words: stepWords(row),
  };
}

function momentAt(at, words, node = 0) {
  let low = 0,
    high = STEPS.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (STEPS.at[middle] <= at) low = middle + 1;
    else high = middle;
  }
  return {at, before: low, after: low, node, words};
}
