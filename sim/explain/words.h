// Short descriptions for the page that explains a run.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"
#include "shard/command.h"

namespace drumlin::sim {

// Truncates to 160 bytes, at a character boundary.
std::string shortened(std::string_view text);
// Their keys, with what is added to each: "anna -10, bill +10".
std::string operation_words(const std::vector<shard::Operation>& operations);
// Describes the command in an entry of a shard's log.
struct CommandSummary {
  std::string words;  // "put bucket/key (c3-5)"
  shard::Session session;
};
// `name_of`: if given, it names the transaction of a step of two-phase commit.
CommandSummary summarize(const raft::Entry& entry,
                         const std::function<std::string(const txn::TransactionId&)>& name_of = {});

}  // namespace drumlin::sim
