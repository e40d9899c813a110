"use strict";
// Descriptions of events, and of what each checker requires.

/** @type {Record<string, string>} */
const DEMANDS = {
  balances:
    "Every answer is that of some order of the requests, in which each takes effect between its " +
    "start and its answer.",
  two_phase: "All shards of a transaction commit it, or none does, and as its anchor has decided.",
  election: "A term of a shard has at most one leader, and a majority has voted for it on disk.",
  vote:
    "A node votes at most once in a term, never forgets its term or vote, and votes for no " +
    "candidate that lacks a committed entry.",
  completeness: "A new leader has every entry that was committed before its term.",
  commit:
    "An index is committed with one term only, on all nodes, and a leader commits only by " +
    "counting replicas of an entry of its own term.",
  apply:
    "All replicas apply the same command with the same reply at an index, and only after it " +
    "is committed and on their own disk.",
  acknowledge: "Whoever proposed an entry gets the reply of this entry, after it was applied.",
  read: "A read is served only from a state that has at least everything committed when it began.",
  gate: "A replica sends a vote, or the acknowledgement of an entry, only after its disk has it.",
  durability:
    "Data that is called durable survives a power cut, and a majority of the disks has " +
    "an entry when it is committed.",
  recovery:
    "What was durable is there again after a start, unless the disk was damaged and the " +
    "node knows of it.",
  take_over: "A new disk does not vote again in a term in which the lost disk may have voted.",
  heal: "A replica reports its lost entries as restored only if it has all committed ones again.",
  snapshot:
    "An installed snapshot holds committed entries only, and is newer than the state that " +
    "it replaces.",
  floor: "No answer is older than what any client knew before it asked.",
  linearizable:
    "A read returns what the key held at a moment during the read. An acknowledged " +
    "write is in the log, once, and a refused one is not.",
  search:
    "The answers about an object are those that Amazon documents, if its requests were executed " +
    "one after the other, each between its beginning and its answer.",
  uploads:
    "Pages of uploads and parts have, in order, every one that stood all the time, and none that " +
    "had ended.",
  condition: "A conditional write takes effect exactly if its condition holds at that moment.",
  retry:
    "A request that is repeated under the same id gets the same answer, and has no second " +
    "effect.",
  listing: "A listing has every key that existed, none that did not, and each one once.",
  log_time: "Last-Modified never decreases in a shard, unless its leader has corrected a clock.",
  clock: "A node goes by a time that can be the median of the clocks that it has asked.",
  right_time: "Soon after all clocks are right, new objects have the right Last-Modified.",
  skew: "A node refuses requests signed more than 15 minutes from its time, and no others.",
  bucket: "A bucket exists for everybody as soon as its creation was answered, until its deletion.",
  room: "A node never fills its disk by itself.",
  quota: "An owner never has more buckets than allowed, and is not refused below that number.",
  body: "A read returns the bytes that were written, and exactly those that were asked for.",
  access: "A revoked key is refused everywhere after a second, and a new one accepted.",
  keys: "Credentials have the rights that their key had in the last second, and end with that key.",
  dated: "The listed time of a write lies between its request and its acknowledgement.",
  burst: "Concurrent first requests to a new namespace or bucket are all served.",
  waiting: "A request that waits for a key returns it within a second of its write.",
  owner: "A user learns of another user's bucket only that its name is taken.",
  answer: "Every error is one that the operation explains.",
  chunks:
    "In the end each large body has all of its chunks and one owner, and nothing is left over.",
  fragments: "Before a body or a slot is switched, all its fragments are right and durable.",
  slots: "No node holds more slots of a stripe set than the scheme has parity.",
  spread: "A node puts the fragments of a body on different drives, as far as it has enough.",
  deletion: "A node never deletes its last intact file of a copy or fragment that is needed.",
  recoverable: "No step of a node leaves too few intact files of a body, wherever these lie.",
  empty: "No body needs a node that was removed, or a drive that was let go at no cost.",
  healthy: "A cluster that is called healthy has all its nodes, drives, entries and files.",
  ready: "A node is not ready while it cannot reach a leader of shard 0.",
  can_stop: "Without a node that can stop, its shards have majorities that lack nothing.",
  verified: "A node whose verification finds nothing has all its files.",
  survives: "Coded bodies survive the loss of as many nodes or zones as the cluster says.",
  advice: "An operator who does what the nodes advise gets a healthy cluster within 120 s.",
  checkup: "What a node of a resting cluster shows in its status, views and metrics is true.",
  survivor: "A surviving disk with all shards becomes a cluster with all its users and objects.",
  restart: "A shard is restarted only without a majority, and with all committed entries.",
  loss: "Lost objects, and only these, are named by a verification and refused at once.",
  mounts: "A node never writes to the mount point of a missing drive.",
  damage: "A node reports damage only on a disk that was damaged.",
  space: "A full disk refuses only what needs room on it, and deleting objects frees it.",
  recreated: "No node takes a bucket or a user for an earlier one of the same name.",
  digest: "Replicas that have applied the same entries hold the same state.",
  audit: "A replica never discards a right state, and never serves reads from a wrong one.",
  chains: "A site shows one moment of the primary, with every write from before its time.",
  sum: "A site shows all of a transaction, or none of it.",
  content: "The bytes of an object match its ETag at both sites.",
  version: "A version names one write, at both sites.",
  two_writers: "A standby or a fenced site takes no write, so only one site does at a time.",
  lost: "A site loses writes only by a promotion. The former primary lists these, and no others.",
  cut: "A cut has every entry that existed at its moment.",
  flushed: "Entries and files are removed only after the state that replaces them is flushed.",
  reuse: "A file of the log is not reused while segments keep bodies in it.",
  boots: "A new disk counts its starts from above those of its node's earlier disks.",
  equal: "When the clients rest, the standby comes to equal its primary.",
  verify: "A comparison of the sites finds no difference.",
  settle: "When all faults have ended, the sites pair and the remotes catch up within 120 s.",
  replication: "The destination of a replicated bucket gets every version, the current one last.",
  tier: "A tier returns the bytes that were written, and keeps each object that is needed.",
  events: "A broker gets every event, those of one key in their order.",
  hosts: "Copies lie on different hosts, and one host's clock does not decide the time.",
  halt: "A node ends itself only if its disk has failed or is full, and names that reason.",
  prepare: "The cluster starts, and has its buckets, within 90 s.",
  clients: "When all faults have ended, every client gets its last answer within 60 s.",
  read_back: "When all faults have ended, every key can be read within 60 s.",
  converge:
    "When all faults have ended, every shard has a leader, all replicas catch up, and " +
    "nothing is left over, within 60 s.",
  stands_still:
    "A shard serves as long as a majority of its voters is sound and connected, whatever happens " +
    "to the others.",
  refusal: "A node refuses no request for lack of something while nothing is lacking.",
  leads_alone: "A leader that no majority answers steps down.",
  never: "The code says that this branch is never reached.",
  consensus:
    "Raft cores keep the promises of Raft, and send exactly what a simple model of Raft sends. " +
    "\u201c3@1\u201d is entry 3 of term 1; \u201c4->2 t2\u201d is sent by node 4 to node 2 in term 2.",
  log:
    "What was acknowledged as durable is there after a start, also if one copy of the votes or " +
    "of the superblock is damaged; damage is told as damage.",
  bodies: "A body is read as it was written, and its space comes back once it is removed.",
  permits: "Permits are granted in order of arrival, as soon as there are enough.",
  stop: "A node that is told to stop does so within 8 s.",
};

// The one that the run has violated.
function checker() {
  return (REPORT.class || "").split("/").pop();
}

const ROLES = ["follower", "asks for a trial vote", "candidate", "leader"];
const ENDS = ["has stopped", "has halted", "was killed", "has lost power"];

function plural(count, what) {
  return `${count} ${what}${count === 1 ? "" : "s"}`;
}

function nth(n) {
  const last = n % 100 > 10 && n % 100 < 14 ? 0 : n % 10;
  return n + (["th", "st", "nd", "rd"][last] || "th");
}

// Simulated time, as exact as `step` (in microseconds) needs it.
function clock(at, step = 1) {
  return (at / 1e6).toFixed(step >= 1e6 ? 0 : step >= 1e3 ? 3 : 6) + " s";
}

function span(micros) {
  const size = Math.abs(micros);
  if (size < 1e3) return `${Math.round(micros)} µs`;
  if (size < 1e6) return `${(micros / 1e3).toFixed(size < 1e4 ? 2 : 0)} ms`;
  return `${(micros / 1e6).toFixed(size < 1e7 ? 2 : 1)} s`;
}

// By the hundreds of a kind of message.
const HELD_MESSAGES = ["requests of kind", "replies to requests of kind", "Raft messages of type"];

// For each fault: the nodes that it affects (none: all), its length in ms, and a description.
const FAULTS = {
  action: (a, b, c) => [a ? [a] : [], b, RUN.texts[c]],
  crash: (a, b) => [[a], 0, `node ${a} is to die at its ${nth(b)} disk call from now`],
  power: (a, b) => [[a], 0, `node ${a} is to lose power at its ${nth(b)} disk call from now`],
  power_all: (a, b) => [
    [],
    0,
    `all nodes are to lose power at the ${nth(b)} disk call of node ${a} from now`,
  ],
  stop: (a) => [[a], 0, `node ${a} is told to stop`],
  upgrade: (a) => [[a], 0, `node ${a} is told to stop, and will run the present release`],
  restart: (a) => [[a], 0, `node ${a} starts again, if it is down`],
  pause: (a, b) => [[a], b, `node ${a} stands still for ${b} ms`],
  hold: (a, b, c) => [[a], b, `a fiber of node ${a} is held for ${b} ms at ${RUN.texts[c]}`],
  slow_cpu: (a, b, c) => [[a], c, `each event of node ${a} takes ${b} µs`],
  clock: (a, b, c) =>
    b === 0 && c === 0
      ? [[a], 0, `the clock of node ${a} is right again`]
      : [[a], 0, `the clock of node ${a} is wrong by ${b} ms, and drifts by ${c} ppm`],
  read_error: (a, b) => [[a], 0, `the ${nth(b)} read of node ${a} from now fails`],
  write_error: (a, b) => [[a], 0, `the ${nth(b)} write of node ${a} from now fails`],
  sync_error: (a, b) => [[a], 0, `the ${nth(b)} sync of node ${a} from now fails`],
  full: (a, b, c) => [[a], c, `the disk of node ${a} takes only ${b} KiB more`],
  slow_disk: (a, b, c) => [[a], c, `disk calls of node ${a} take ${b} times as long`],
  stall: (a, b) => [[a], b, `no disk call of node ${a} ends for ${b} ms`],
  rot: (a) => [[a], 0, `a bit flips on the disk of node ${a}`],
  image: (a) => [[a], 0, `the disk of node ${a} is copied`],
  rollback: (a, b) => [[a], b, `node ${a} dies, and gets an old copy of its disk`],
  replace: (a, b) => [[a], b, `node ${a} dies, and gets an empty disk`],
  new_disk: (a, b) => [[a], b, `node ${a} dies, and an operator replaces its disk`],
  cut: (a, b) => [[a, b], 0, `connections between nodes ${a} and ${b} are reset`],
  cut_clients: (a) => [[a], 0, `connections between node ${a} and the clients are reset`],
  half_open: (a, b) => [
    b ? [a, b] : [a],
    0,
    `connections between node ${a} and ${b ? "node " + b : "clients"} go silent`,
  ],
  refuse: (a, b) => [[a], b, `node ${a} refuses new connections`],
  latency: (a, b) => [[], b, `every message takes ${a} ms longer`],
  reset: (a, b) => [[], b, `${a} packets in a million reset their connection`],
  corrupt: (a, b) => [[], b, `${a} packets in a million are damaged`],
  partial_io: (a, b) => [[], b, "reads and writes of streams are short"],
  clog: (a, b, c) => [[a], c, `the links of node ${a} carry only ${b} KiB/s`],
  slow_link: (a, b, c, d) => [
    b ? [a, b] : [a],
    c,
    `what node ${a} sends to ${b ? "node " + b : "clients"} takes ${d} ms longer`,
  ],
  hold_messages: (a, b, c, d) => [
    [a],
    c,
    `${HELD_MESSAGES[Math.floor(b / 100)]} ${b % 100} of node ${a} take ${d} ms longer`,
  ],
  kill_all: (a, b) => [[], b, "the processes of all nodes are killed"],
  change_secret: () => [[], 0, "an operator begins to change the cluster's secret"],
  name_lost: (a, b) => [[a], b, `the name of node ${a} does not resolve`],
  name_slow: (a, b, c) => [[a], c, `lookups of the name of node ${a} take ${b} ms longer`],
  move: (a, b) => [[a], b, `node ${a} dies, and gets another address`],
  diverge: (a, b) => [[a], 0, `the state of shard ${b} on node ${a} is made to differ`],
  readdress: (a, b, c) => [[], b, `some nodes die, and get ${c ? "each other's" : "new"} addresses`],
  displace: (a, b, c) => [[a], c, `node ${a} dies, and node ${b} joins at its address`],
  store_stall: (a, b, c) => [[a], b, `the ${c ? "writes" : "flushes"} of the store of node ${a} stall`],
  store_error: (a, b, c) => [[a], 0, `the ${nth(b)} ${c ? "flush" : "write"} of the store of node ${a} fails`],
  drives_full: (a, b) => [[a], b, `node ${a} has no room for large bodies`],
  recreate: (a) => [[a], 0, `a bucket and a user that node ${a} knows are about to be made again`],
  drive_dies: (a, b, c) => [[a], c, `drive ${b} of node ${a} dies`],
  drive_error: (a, b, c) => [[a], 0, `the ${nth(c)} write or sync of drive ${b} of node ${a} fails`],
  drive_stall: (a, b, c) => [[a], c, `drive ${b} of node ${a} does not respond for ${c} ms`],
  drive_full: (a, b, c) => [[a], c, `drive ${b} of node ${a} is full`],
  unmount: (a, b, c) => [[a], c, `drive ${b} of node ${a} is unmounted`],
  swap_drives: (a, b, c) => [[a], c, `drive ${b} of node ${a} changes places with another`],
  drive_rollback: (a, b, c) => [[a], c, `drive ${b} of node ${a} loses its next ${c} ms of writes`],
  rot_files: (a, b, c) => [[a], 0, `${plural(c, "bit")} in body files of node ${a} flip`],
  delete_files: (a, b, c) => [[a], 0, `${plural(c, "body file")} of node ${a} are deleted`],
  node_off: (a, b) => [[a], b, `node ${a} is switched off`],
  lose_node: (a, b) => [[a], 0, `node ${a} loses ${b ? "all its drives" : "its system drive"}`],
  firewall: (a, b) => [[a], b, `node ${a} cannot connect to the others`],
  add_drive: (a, b) => [[a], 0, `an operator adds drive ${b} to node ${a}`],
  remove_drive: (a, b) => [[a], 0, `an operator removes drive ${b} of node ${a}`],
  coding: (a, b) => [[], 0, `an operator sets the coding to ${{0: "off", 2: "2+2", 4: "4+2", 8: "8+3"}[b]}`],
};

function nodesWords(nodes) {
  return (nodes.length === 1 ? "node " : "nodes ") + nodes.join(", ");
}

const MESSAGES = {
  2: (m) => `asks for a trial vote for term ${m.term}; its log ends at ${m.index}`,
  4: (m) => `would vote for it in term ${m.term}`,
  5: (m) => `would not vote for it; term ${m.term}`,
  6: (m) => `asks for its vote in term ${m.term}; its log ends at ${m.index}`,
  8: (m) => `votes for it in term ${m.term}`,
  9: (m) => `refuses its vote; term ${m.term}`,
  10: (m) =>
    m.entries === 0
      ? `asks whether it has entry ${m.index}`
      : m.entries === 1
        ? `sends entry ${m.index + 1}`
        : `sends entries ${m.index + 1} to ${m.index + m.entries}`,
  12: (m) => `acknowledges all entries up to ${m.index}`,
  13: (m) => `lacks entry ${m.index}, or has another one there`,
  14: (m) => `heartbeat, term ${m.term}`,
  16: (m) => `answers a heartbeat, term ${m.term}`,
  17: (m) => `refuses a heartbeat, term ${m.term}`,
  18: () => "hands its leadership over",
};

function messageWords(m) {
  const what = (MESSAGES[m.kind] || (() => "message"))(m);
  return `node ${m.from} → node ${m.to}: ${what}`;
}
