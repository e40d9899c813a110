# The first three messages of every connection between two nodes; see handshake.h for their order.
@0xd2a5c8f31b7e4690;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("drumlin::rpc::wire");

struct Hello {
  versionMin @0 :UInt16;     # oldest and newest protocol version that the dialer speaks
  versionMax @1 :UInt16;
  clusterId @2 :Data;        # 16 bytes
  from @3 :UInt64;
  to @4 :UInt64;             # the node that the dialer expects to have reached
  incarnation @5 :UInt64;    # of the dialer's disk, drawn when it was formatted
  boot @6 :UInt64;           # the dialer's boot counter
  lane @7 :UInt8;
  nonce @8 :Data;            # 16 bytes
  run @9 :UInt64;            # drawn by the dialer's process
  lsn @10 :UInt64;           # its log is durable up to here
  votes @11 :UInt64;         # durable changes of its hard state
  runs @12 :List(UInt64);    # of the earlier boots, latest first
  foundLsn @13 :UInt64;      # lsn and votes at the start of this boot
  foundVotes @14 :UInt64;
  joins @15 :Bool;           # the dialer is no member yet; only the versions and `token` are set
  token @16 :UInt64;         # the public half of its token; 0: it has the cluster's secret
  otherClusterIds @17 :Data; # 16 bytes each: the cluster's id under the dialer's secrets
  standing @18 :UInt8;       # rpc::Standing::Disk
  registry @19 :UInt64;      # rpc::Standing::registry
}

struct Refusal {
  code @0 :UInt8;            # drumlin::Code
  message @1 :Text;
  outdated @2 :Bool;         # a later boot of your disk is on record here
  proof @3 :Data;            # the refuser knows the secret; empty until nonces are exchanged
}

struct Welcome {
  union {
    refused @0 :Refusal;
    ok :group {
      version @1 :UInt16;
      incarnation @2 :UInt64;
      boot @3 :UInt64;
      nonce @4 :Data;        # 16 bytes
      proof @5 :Data;        # the acceptor knows the secret
      run @6 :UInt64;
      lsn @7 :UInt64;
      votes @8 :UInt64;
      runs @9 :List(UInt64);
      foundLsn @10 :UInt64;
      foundVotes @11 :UInt64;
      chunkLane @12 :Bool;   # the acceptor takes connections of lane 2
      newProof @13 :Data;    # as `proof`, with the acceptor's new secret, if it has one
      standing @14 :UInt8;   # as in the Hello, and only if that has one. The proofs cover both
      registry @15 :UInt64;
    }
  }
}

struct Proof {
  union {
    refused @0 :Refusal;     # the dialer refuses this acceptor
    proof @1 :Data;          # the dialer knows the secret, and has recorded the acceptor's disk
  }
}

struct Ready {
  union {
    refused @0 :Refusal;
    ok @1 :Void;             # the acceptor has recorded the dialer's disk
  }
}
