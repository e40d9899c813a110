// The subject of the violation, and the events that may have led to it.

// The index of the first entry that was answered with this version, or null.
function entryOf(version) {
  for (let row = 0; version && row < STEPS.length; ++row)
    if (STEPS.what[row] === APPLIED && STEPS.extra[row] === version) return STEPS.index[row];
  return null;
}

// The shard, nodes and index that the violation names, or those of the request that it names.
function subjectOf(detail) {
  const number = (pattern) => {
    const found = detail.match(pattern);
    return found ? Number(found[1]) : null;
  };
  const subject = {
    shard: number(/\b(?:shard|group) (\d+)/),
    index:
      number(/\b(?:index|entry) (\d+)/) ??
      entryOf(number(/ was answered "\d+ \w* (\d+) /)) ??
      entryOf(number(/, but (\d+) was known/)) ??
      number(/\bin [[(]\d+, (\d+)\]/) ??
      entryOf(number(/\bversion (\d+)/)),
    nodes: [],
    request: -1,
    among: 0, // number of candidate requests; this is the last
    after: 3, // how many later entries are of interest
  };
  const body = number(/\bbody (\d+)/);
  if (body !== null) {
    // A large body's number contains the index and term of the entry that began it.
    subject.index = Math.floor(body / 65536);
    subject.after = 8;
  }
  if (!detail) return subject;
  if (/of the catalogue/.test(detail)) subject.shard = 0;
  for (const found of detail.matchAll(/\bnodes? (\d+)(?: and (?:node )?(\d+))?/g)) {
    for (const node of found.slice(1)) {
      if (node && !subject.nodes.includes(Number(node))) subject.nodes.push(Number(node));
    }
  }
  // For a message: its sender.
  if (!subject.nodes.length) {
    const sender = number(/\b(\d+)->\d+ t\d+/);
    if (sender !== null) subject.nodes = [sender];
  }
  if (/hold different states/.test(detail)) subject.nodes = oddOnes(subject);
  if (subject.shard === null && !subject.nodes.length) {
    const requests = requestsIn(detail),
      row = requests[requests.length - 1] ?? -1;
    const shard = checker() === "listing" ? shardListed(detail) : REQUESTS.shard[row];
    Object.assign(subject, {request: row, among: requests.length});
    if (shard >= 0) subject.shard = shard;
    if (requests.length === 1) subject.nodes = [REQUESTS.node[row]];
    subject.index ??= (writeIn(detail) || {}).index ?? entryOf(REQUESTS.version[row]);
  }
  return subject;
}

// If replicas have different states: those that differ from the majority.
function oddOnes({shard, index, nodes}) {
  const states = [...statesAt(shard, index).values()].sort((a, b) => b.size - a.size);
  if (states.length < 2 || states[0].size === states[1].size) return nodes;
  return states.slice(1).flatMap((few) => [...few]);
}

// The requests that a violation may refer to, usually one. Checkers that need no log check an
// answer when it arrives; the others name the key and the answer.
function requestsIn(detail) {
  const {at} = RUN.violation;
  const wrong = wrongIn(detail);
  if (wrong >= 0) return [wrong];
  const written = writeIn(detail);
  if (written) return [written.request];
  let best = [],
    most = 1;
  for (let row = 0; row < REQUESTS.length; ++row) {
    const [kind, ...rest] = RUN.texts[REQUESTS.text[row]].split(" ");
    const object = rest.join(" "),
      answer = RUN.texts[REQUESTS.answer[row]],
      version = REQUESTS.version[row];
    const now = !JUDGED && REQUESTS.took[row] >= 0 && REQUESTS.at[row] + REQUESTS.took[row] === at;
    const listing = checker() === "listing";
    if (!now && !(object && detail.includes(object))) continue;
    if (listing !== kind.startsWith("list") || (listing && REQUESTS.status[row] !== 200)) continue;
    const its = new RegExp(`(\\bversion|"\\d+ \\w*) ${version}\\b`);
    const points =
      (now ? 4000 : 0) +
      object.length +
      (version > 0 && its.test(detail) ? 1500 : 0) +
      (answer && detail.includes(answer) ? 1000 : 0) +
      (detail.includes(`c${REQUESTS.client[row]}-`) ? 800 : 0) +
      (/\bread\b/.test(detail) === /^(get|head)/.test(kind) ? 500 : 0) +
      (/\bdelete\b/.test(detail) === /^delete/.test(kind) ? 500 : 0);
    if (points > most) [best, most] = [[], points];
    if (points === most) best.push(row);
  }
  return best;
}

// Some violations name the client and the time of a message. It belongs to the last request that
// the client had begun. The world begins at 1 s, the recording at 0.
function wrongIn(detail) {
  const named = detail.match(/\bwrong: client (\d+) at ([\d.]+) s/);
  if (!named) return -1;
  const latest = (Number(named[2]) - 1) * 1e6 + 0.5;
  let found = -1;
  for (let row = 0; row < REQUESTS.length; ++row) {
    if (REQUESTS.client[row] === Number(named[1]) && REQUESTS.at[row] <= latest) found = row;
  }
  return found;
}

// A write is named by the id of its object, which its entries in the log have, too: the client's
// number, and how many writes it had sent before.
function writeIn(detail) {
  const named = detail.match(/\bput of (c(\d+)-\d+) to /);
  if (!named) return null;
  const entries = [];
  for (let row = 0; row < STEPS.length; ++row) {
    if (STEPS.what[row] === APPENDED && RUN.texts[STEPS.extra[row]].includes(`(${named[1]})`))
      entries.push(row);
  }
  if (!entries.length) return null;
  let request = -1;
  for (let row = 0; row < REQUESTS.length && REQUESTS.at[row] <= STEPS.at[entries[0]]; ++row)
    if (REQUESTS.client[row] === Number(named[2])) request = row;
  return request < 0 ? null : {request, index: STEPS.index[entries[entries.length - 1]]};
}

// The shard of the key that a listing lacks or has invented.
function shardListed(detail) {
  const [bucket] = detail.split(":");
  let shard = null,
    longest = 0;
  for (let row = 0; row < REQUESTS.length; ++row) {
    const object = RUN.texts[REQUESTS.text[row]].replace(/^\S+ /, "");
    const key = object.slice(bucket.length + 1);
    if (!object.startsWith(bucket + "/") || REQUESTS.shard[row] < 0) continue;
    if (key.length > longest && detail.includes(key))
      [shard, longest] = [REQUESTS.shard[row], key.length];
  }
  return shard;
}

// The checkers look at each step right before it is recorded.
function momentOfViolation(subject) {
  const {steps, messages, at} = RUN.violation;
  if (subject.request >= 0) {
    const row = subject.request;
    const at = REQUESTS.at[row] + Math.max(0, REQUESTS.took[row]);
    const which = subject.among > 1 ? `, or one of ${subject.among - 1} earlier ones like it` : "";
    return momentAt(at, requestWords(row) + which, REQUESTS.node[row]);
  }
  const concerned = (shard, node) =>
    shard === subject.shard && (!subject.nodes.length || subject.nodes.includes(node));
  if (
    REPORT.class === "safety/gate" &&
    messages < SENT.length &&
    SENT.at[messages] === at &&
    concerned(SENT.shard[messages], SENT.from[messages])
  ) {
    return {
      at,
      before: steps,
      after: steps,
      node: SENT.from[messages],
      words: messageWords(messageAt(messages)),
    };
  }
  if (
    steps < STEPS.length &&
    STEPS.at[steps] === at &&
    concerned(STEPS.shard[steps], STEPS.node[steps])
  ) {
    return momentOfStep(steps);
  }
  return {at, before: steps, after: steps, node: subject.nodes[0] || 0, words: REPORT.detail};
}

// The events that may have influenced the moment, newest first: moments with a kind.
function causesOf(subject, moment) {
  const {shard, nodes} = subject;
  const rows = shard === null ? [] : STEPS_OF[shard].filter((row) => row < moment.before);
  const found = new Map(); // removes duplicates
  for (const cause of [
    ...electionsIn(rows, nodes),
    ...changesIn(rows, subject),
    ...ofNodes(moment, nodes, shard),
    ...ofFaults(moment, nodes, shard),
  ])
    found.set(`${cause.before} ${cause.words}`, cause);
  return [...found.values()].sort((a, b) => b.at - a.at || b.before - a.before);
}

// The last two elections, with the votes of the last one, and the last votes of these nodes.
function electionsIn(rows, nodes) {
  const elected = rows.filter((row) => STEPS.what[row] === ELECTED).slice(-2);
  const last = elected[elected.length - 1];
  const votes = rows.filter((row) => STEPS.what[row] === VOTED && STEPS.extra[row]);
  const decisive = votes.filter(
    (row) => STEPS.term[row] === STEPS.term[last] && STEPS.extra[row] === STEPS.node[last],
  );
  const own = nodes.flatMap((node) => votes.filter((row) => STEPS.node[row] === node).slice(-2));
  const started = rows.filter((row) => STEPS.what[row] === STARTED);
  // What a node finds on its disk at a start is no new vote.
  const found = new Set(started.map((row) => endOfStart(row) - 1));
  return [...elected, ...decisive, ...own]
    .filter((row) => !found.has(row))
    .map((row) => ({...momentOfStep(row), kind: "election"}));
}

// The last earlier entry after which all audited replicas had the same state; 0 if none is known.
function lastAgreement({shard, index}) {
  const rows = shard === null ? [] : STEPS_OF[shard];
  const asked = new Set(
    rows.filter((row) => STEPS.what[row] === AUDITED).map((row) => STEPS.index[row]),
  );
  const equal = [...asked].filter((i) => i < index && statesAt(shard, i).size === 1);
  return Math.max(0, ...equal);
}

// What happened to the entry, starts of these nodes, and entries that were replaced.
function changesIn(rows, {index, nodes}) {
  const out = new Map();
  const add = (key, row, kind, words = stepWords(row)) => {
    if (!out.has(key)) out.set(key, {...momentOfStep(row), kind, words});
  };
  const replaced = overwritten(rows);
  for (const row of rows) {
    const what = STEPS.what[row],
      node = STEPS.node[row];
    const reached = index !== null && STEPS.index[row] >= index;
    const there = index !== null && STEPS.index[row] === index;
    const wanted = !nodes.length || nodes.includes(node);
    const key = `${what} ${node}`;
    if (what === APPENDED && there) add(`${key} ${STEPS.term[row]}`, row, "log");
    const again =
      checker() === "digest" &&
      what === APPENDED &&
      / again: first as /.test(RUN.texts[STEPS.extra[row]]);
    if (again && index - STEPS.index[row] < 16) add("again " + STEPS.index[row], row, "log");
    if (what === COMMITTED && reached) add("first " + what, row, "log");
    if ((what === COMMITTED || what === DURABLE) && reached && wanted) add(key, row, "log");
    if ((what === APPLIED || what === INSTALLED) && there && wanted) add(key, row, "log");
  }
  const last = (wanted) => rows.filter(wanted).slice(-1);
  for (const node of nodes) {
    for (const row of last((r) => STEPS.what[r] === STARTED && STEPS.node[r] === node))
      add("started " + node, row, "node");
    for (const row of last((r) => STEPS.what[r] === SERVED && STEPS.node[r] === node))
      add("served " + node, row, "read");
  }
  for (const [row, end] of [...replaced].slice(-3)) {
    const first = STEPS.index[row];
    const which = first === end ? `entry ${first}` : `entries ${first} to ${end}`;
    const words = `node ${STEPS.node[row]} replaces its ${which} by one of term ${STEPS.term[row]}`;
    add("replaced " + row, row, "log", words);
  }
  return out.values();
}

// The appends that overwrote other entries, with the previous last index.
function overwritten(rows) {
  const last = new Map(),
    out = new Map();
  for (const row of rows) {
    const node = STEPS.node[row],
      index = STEPS.index[row];
    if (STEPS.what[row] === STARTED) last.set(node, STEPS.extra[row]);
    if (STEPS.what[row] === INSTALLED) last.set(node, Math.max(last.get(node) || 0, index));
    if (STEPS.what[row] !== APPENDED) continue;
    if ((last.get(node) || 0) >= index) out.set(row, last.get(node));
    last.set(node, index);
  }
  return out;
}

function everyNode() {
  return Array.from({length: RUN.nodes}, (_, n) => n + 1);
}

// Starts and ends of the shard's nodes, and damage that they met.
function ofNodes(moment, nodes, shard) {
  const out = [];
  const members = shard === null ? everyNode() : replicasOf(shard);
  for (const node of new Set([...nodes, ...members])) {
    const most = nodes.includes(node) ? 2 : 1;
    const ended = LIVES[node].filter((life) => life.how >= 0 && life.to <= moment.at).slice(-most);
    for (const life of ended) {
      const words = `node ${node} ${ENDS[life.how]}` + (life.text ? `: ${life.text}` : "");
      out.push({...momentAt(life.to, words, node), kind: "node"});
    }
  }
  const damage = [];
  for (let row = 0; row < NOTES.length && NOTES.at[row] <= moment.at; ++row) {
    if (nodes.includes(NOTES.node[row])) {
      const words = `node ${NOTES.node[row]}: ${RUN.texts[NOTES.text[row]]}`;
      damage.push({...momentAt(NOTES.at[row], words, NOTES.node[row]), kind: "fault"});
    }
  }
  return out.concat(damage.slice(-2));
}

// The last faults that concern these nodes, or all.
function ofFaults(moment, nodes, shard) {
  const members = new Set([...nodes, ...(shard === null ? everyNode() : replicasOf(shard))]);
  return FAULTS_SEEN.filter(
    (f) =>
      f.at <= moment.at &&
      f.name !== "restart" &&
      f.name !== "image" &&
      (!f.nodes.length || f.nodes.some((node) => members.has(node))),
  )
    .slice(-5)
    .map((f) => ({...momentAt(f.at, f.text, f.nodes[0] || 0), kind: "fault"}));
}
