// The one decision by which a body's file is deleted. Pure.
//
// A file goes only on the word of witnesses. No timer is among the inputs: a witness that is
// silent, or whose drive is away, says kUnknown for as long as that lasts. Only places to which the
// bytes are assigned are witnesses, so two misplaced files cannot release each other.
//
//   file                               witnesses
//   copy of a deleted body             this node's replica, by its applied state
//   copy of a coded body               all holders of its fragments; or the leader, for all of them
//   copy of a shard that has left      a majority of the shard's voters
//   fragment                           a majority of the voters; for a stray, the leader and then
//                                      its slot's holder, whose fragment is read back
//   file that another drive has too    that drive, after its own file was synced and read whole
//   copy of a history that is given up the operator
//
// A partial file needs no witness, because it never counts as stored. It goes when its body is
// complete or deleted, when a write to it fails, and after a restart, which forgets its checksums.
#pragma once

#include <optional>
#include <span>

#include "drives/body_file.h"

namespace drumlin::drives {

// What one witness says about the bytes of a file.
enum class Testimony : uint8_t {
  kUnknown,
  kUnneeded,  // nothing refers to them, and nothing will
  kStored,    // its own file is complete and durable
  kLacking,   // it needs them
};
enum class Quorum : uint8_t { kMajority, kAll };

struct Decision;
// `witnesses` has one item for each that counts, whether it has answered or not.
Decision decide(const FileId& file, std::span<const Testimony> witnesses, Quorum quorum);
Decision decide(const FileId& file, Testimony only_witness);

// Whatever deletes a file takes this as its argument.
class DeletionProof {
 public:
  const FileId& file() const { return file_; }

 private:
  friend Decision decide(const FileId& file, std::span<const Testimony> witnesses, Quorum quorum);
  explicit DeletionProof(const FileId& file) : file_(file) {}
  FileId file_;
};

// With neither member, the file is kept.
struct Decision {
  std::optional<DeletionProof> proof = {};
  bool hand_over = false;  // to the witnesses that lack it
};

}  // namespace drumlin::drives
