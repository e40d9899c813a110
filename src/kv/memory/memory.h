// The engine in memory: what the simulator runs on, and a node without a disk for its kv. Nothing
// survives the process; the write-ahead log brings everything back.
//
// A balanced binary tree (AVL: no chance in it) whose nodes are shared with the snapshots and
// cursors that are open. Taking one is O(1); a write then copies the nodes on its path, once,
// instead of changing what somebody sees. With none taken since, it changes them in place. Values
// are never copied.
//
// Threads: calls of the Kv take turns, which are short, and never answer kWouldBlock. Snapshots and
// cursors need no turn, and may outlive the Kv.
#pragma once

#include <memory>

#include "kv/api/kv.h"

namespace drumlin::kv {

std::unique_ptr<Kv> make_memory();

}  // namespace drumlin::kv
