// How requests travel between nodes.
#pragma once

#include <cstddef>
#include <cstdint>

namespace drumlin::rpc {

enum class Lane : uint8_t {
  kControl = 0,  // heartbeats, votes: small, must not wait
  kBulk = 1,     // appends, requests and their replies
  kChunks = 2,   // requests that carry parts of large bodies, and their replies
};
inline constexpr size_t kLanes = 3;

// The traits of one type of request. They have no defaults, so that each request decides all.
struct Kind {
  // Identifies the request on the wire, so it is never used again. `grep -r '.number = ' src` lists
  // those in use.
  uint8_t number;
  Lane lane;  // kBulk or kChunks
  // Its answer waits for no other request. Such requests have limits of their own. Else they could
  // wait for requests that wait for them, such as writes for the entry whose chunks they read.
  bool prompt;
  // It is sent again for about a second if the queue is full, or the peer is busy. For callers that
  // need many requests to succeed at once, whose next attempt would fare no better.
  bool patient;
  // Request and answer are versioned values instead of plain ones: see base/format/archive.h.
  bool versioned;
};

// The number of the request that unlocks keys (replica/transport/unlock.h).
inline constexpr uint8_t kUnlock = 33;

// Each rank of requests has limits of its own, because it may wait for the ranks before it. Writes
// and reads wait for an unlock, whose entry may wait for chunks or a snapshot.
enum class Rank : uint8_t { kPrompt, kUnlocking, kOther };

constexpr Rank rank_of(uint8_t number, bool prompt) {
  return prompt ? Rank::kPrompt : number == kUnlock ? Rank::kUnlocking : Rank::kOther;
}

}  // namespace drumlin::rpc
