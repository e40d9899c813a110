# Messages between nodes about the shards that they share. Frame kinds: see wire.h.
@0xb7d1f0a2c3e45869;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("drumlin::replica::wire");

struct Entry {
  term @0 :UInt64;
  kind @1 :UInt8;
  data @2 :Data;
}

# One message of the Raft core of one group. Fields that a type does not use are zero and cost
# little.
struct RaftMessage {
  group @0 :UInt32;
  type @1 :UInt8;
  reject @2 :Bool;
  term @3 :UInt64;
  index @4 :UInt64;
  logTerm @5 :UInt64;
  commit @6 :UInt64;
  hintIndex @7 :UInt64;
  hintTerm @8 :UInt64;
  round @9 :UInt64;
  entries @10 :List(Entry);    # consecutive, the first at index + 1
  mark @11 :UInt64;
  needsSnapshot @12 :Bool;
  canLead @13 :Bool;           # only a node that has set this gets the type kTimeoutNow
  transfer @14 :Bool;
  usesBounds @15 :Bool;        # not in releases up to 0.2.0: see raft/older_peers.cpp
  hasWholeTerm @16 :Bool;
  loss @17 :UInt8;             # raft::LossKind
  witnesses @18 :List(UInt64);
  fromDisk @19 :UInt64;        # DiskId
  toDisk @20 :UInt64;
  lacksFrom @21 :UInt64;
}

# Everything that one turn of a node's reactor has for one peer on one lane: the messages of many
# groups share a frame.
struct RaftBatch {
  messages @0 :List(RaftMessage);
}

struct ProposeRequest {
  shard @0 :UInt32;
  command @1 :Data;
  timeoutMs @2 :UInt32;        # how long the sender will wait, from now
}

struct QueryRequest {
  shard @0 :UInt32;
  query @1 :Data;
  wantBody @2 :Bool;
  hasFirst @3 :Bool;           # a range as in RFC 9110: first-last, first-, -suffix
  first @4 :UInt64;
  hasLast @5 :Bool;
  last @6 :UInt64;
  timeoutMs @7 :UInt32;
  maxBody @8 :UInt64;          # bytes: a longer body, or part of it, is left out
  level @9 :UInt32;            # the newest feature level that the sender's release knows
  term @10 :UInt64;            # of the sender's replica of the shard; 0: it has none
  applied @11 :UInt64;         # by that replica, if the sender would rather read there; else 0
  disk @12 :UInt64;            # the sender's
}

struct QueryReply {
  reply @0 :Data;
  body @1 :Data;
  first @2 :UInt64;            # where in the object the body begins
  unsatisfiable @3 :Bool;      # the range begins past the end of the object
  bodyLeftOut @4 :Bool;        # it is longer than maxBody
  confirmed @5 :UInt64;        # not 0: no answer, but the sender's replica is current at this entry
  ofStandby @6 :Bool;          # the shard belongs to a standby site
}

struct Row {
  key @0 :Data;                # without shard and generation, which the receiver adds
  value @1 :Data;
  offered @2 :Bool;            # a piece of a body, without its value
  hash @3 :UInt64;             # of an offered value; 0: not given
}

# A piece of the state of a shard, from its leader to a replica that is too far behind for the log.
struct SnapshotPart {
  shard @0 :UInt32;
  term @1 :UInt64;             # the leader's
  index @2 :UInt64;            # the last entry that the snapshot includes
  indexTerm @3 :UInt64;        # the term of that entry
  transfer @4 :UInt64;         # parts of one transfer belong together
  offset @5 :UInt64;           # rows in the parts before this one
  rows @6 :List(Row);          # in key order
  last @7 :Bool;
  hash @8 :UInt64;             # hash of all rows; only in the last part
  again @9 :Bool;              # of the last part: another round follows, so nothing is installed
  continues @10 :UInt64;       # the transfer of the previous round; 0: none
  toDisk @11 :UInt64;          # the disk that the leader's log names
}

struct SnapshotReply {
  received @0 :UInt64;         # rows of this transfer that have arrived, from the first on
  installed @1 :UInt64;        # the receiver's state is durable up to this entry; 0: not yet
  takesOffers @2 :Bool;        # only such a receiver gets offered rows, and further rounds
  lacking @3 :List(UInt32);    # positions of offered rows; then the part was not taken
}

# A chunk of a large body, for a replica of its shard (replica/chunks/chunks.h). The answer is
# empty.
struct StoreChunk {
  shard @0 :UInt32;
  body @1 :UInt64;
  number @2 :UInt32;
  crc @3 :UInt32;              # crc32c of the bytes
  bytes @4 :Data;
  label @5 :Data;              # for operators: <bucket>/<key>
  chunkBytes @6 :UInt32;       # of each chunk of the body but the last
  freesSpace @7 :Bool;         # it may use some of the reserve
}

# The answer is the bytes themselves.
struct ReadChunk {
  shard @0 :UInt32;
  body @1 :UInt64;
  number @2 :UInt32;
  first @3 :UInt64;            # offset in the chunk
  count @4 :UInt64;            # maximum number of bytes
}

# Requests a piece of a body that is damaged on the sender. The answer is the value.
struct ReadRow {
  shard @0 :UInt32;
  chunk @1 :Bool;              # of a large body
  key @2 :Data;                # without shard and generation
}

# A replica has applied a question of its leader (replica/repair/audit.h).
struct Audited {
  shard @0 :UInt32;
  index @1 :UInt64;            # of the question
  hash @2 :UInt64;             # of the shard's state after it
}
