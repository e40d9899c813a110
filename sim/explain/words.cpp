#include "sim/explain/words.h"

#include <fmt/format.h>

#include <array>

#include "raft/membership.h"
#include "sim/plan/script.h"

namespace drumlin::sim {
namespace {

constexpr size_t kMaxBytes = 160;

// By the index of the payload.
constexpr std::array<std::string_view, shard::Payload::kCount> kNames = {
    "put",
    "delete",
    "(retired)",
    "activate bucket",
    "begin to delete bucket",
    "decide deletion of bucket",
    "finish removal of bucket",
    "finish reopening of bucket",
    "open partition of bucket",
    "close partition if empty, of bucket",
    "reopen partition of bucket",
    "remove partition of bucket",
    "put if",
    "delete if",
    "(retired)",
    "begin to delete bucket",
    "create user",
    "delete user",
    "set state of user",
    "create key of user",
    "delete access key",
    "set state of access key",
    "create bucket",
    "audit",
    "begin large body in",
    "drop draft body",
    "put large",
    "begin upload",
    "put part",
    "complete upload",
    "abort upload",
    "describe anew",
    "correct time",
    "raise feature level",
    "begin to count bucket",
    "end count of bucket",
    "set tags",
    "batch",
    "prepare transaction",
    "decide transaction",
    "finish transaction",
    "forget transactions",
    "fence",
    "configure bucket",
    "set object lock",
    "set access control list",
    "put policy",
    "delete policy",
    "create group",
    "delete group",
    "attach policy",
    "change group of user",
    "trim feed of",
    "expire objects",
    "lease feed",
    "acknowledge feed of",
    "build index",
    "drop index",
    "release held bodies",
    "restore users",
    "put registry",
    "create tenant",
    "delete tenant",
    "set quota",
    "put entity",
    "delete provider",
    "extend lease",
    "resend event",
    "begin coding",
    "finish coding",
    "move slot",
    "switch slot",
    "forget fragments",
    "update key",
    "record uses of keys",
    "record sign-in",
    "rename",
    "append",
    "change site",
    "set role of site",
    "trim site feed",
    "begin copy",
    "keep copy",
    "stage",
    "publish",
    "drop staged rows",
    "note copy",
    "forget removals",
    "set label",
    "begin move",
    "finish move",
    "begin local copy",
    "keep local copy",
    "note error of tier",
    "forget retired objects",
    "change doubts",
    "scan for packs",
    "hurry packs",
    "begin pack",
    "keep pack",
};
static_assert(!kNames.back().empty(), "every kind of command needs a name");

// The values of a script are short numbers, which a reader wants to see.
bool is_of_script(std::string_view bucket) {
  return bucket.starts_with('~') && bucket.substr(1) == kScriptNamespace;
}

template <typename Command>
std::string object_of(const Command& c) {
  if constexpr (requires { c.bucket, c.key, std::string_view(c.body); }) {
    if (is_of_script(c.bucket)) return fmt::format(" {} = {}", c.key, shortened(c.body));
  }
  if constexpr (std::is_same_v<Command, shard::Prepare> || std::is_same_v<Command, shard::Batch>) {
    return ": " + operation_words(c.operations);
  } else if constexpr (std::is_same_v<Command, shard::Decide>) {
    return c.commit ? ": commit" : c.withdraws ? ": abort" : ": a question";
  } else if constexpr (std::is_same_v<Command, shard::Finish>) {
    return c.commit ? ": commit" : ": abort";
  } else if constexpr (requires { c.bucket, c.key; }) {
    return fmt::format(" {}/{}", c.bucket, shortened(c.key));
  } else if constexpr (requires { c.bucket; }) {
    return " " + c.bucket;
  } else if constexpr (requires { c.user; }) {
    return fmt::format(" {}", c.user);  // a name, or an id
  } else if constexpr (requires { c.name; }) {
    return " " + c.name;
  } else {
    return {};
  }
}

template <typename Command>
std::string details_of(const Command& c) {
  if constexpr (requires { c.attributes.user, c.body; }) {
    for (const auto& [name, text] : c.attributes.user) {
      if (name == "id") return fmt::format(" ({})", text);
    }
    return {};
  } else if constexpr (std::is_same_v<Command, shard::Audit>) {
    return c.hash == 0 ? " begins" : fmt::format(": right hash after {}", c.index);
  } else {
    return {};
  }
}

}  // namespace

std::string shortened(std::string_view text) {
  if (text.size() <= kMaxBytes) return std::string(text);
  size_t end = kMaxBytes;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80)
    --end;
  return std::string(text.substr(0, end)) + "...";
}

std::string operation_words(const std::vector<shard::Operation>& operations) {
  std::string out;
  for (const shard::Operation& op : operations) {
    if (out.size() > kMaxBytes) break;
    out += (out.empty() ? "" : ", ") + (op.range ? "a range" : op.key);
    if (op.add) {
      out += fmt::format(" {}{}", op.add->amount.starts_with('-') ? "" : "+", op.add->amount);
    } else if (op.kind == shard::Operation::Kind::kPut && is_of_script(op.bucket)) {
      out += fmt::format(" = {}", op.body);
    }
  }
  return shortened(out);
}

CommandSummary summarize(const raft::Entry& entry,
                         const std::function<std::string(const txn::TransactionId&)>& name_of) {
  if (entry.kind == raft::EntryKind::kNoop) return {"a new leader's first entry", {}};
  if (entry.kind == raft::EntryKind::kMembership)
    return {to_string(raft::Membership::decode(entry.data.view()).value()), {}};
  const auto command = shard::decode_command(entry.data.view());
  if (!command.ok()) return {command.status().to_string(), {}};
  const std::string words = command->payload.visit([&](const auto& payload) {
    std::string kind(kNames[command->payload.index()]);
    if constexpr (requires { payload.id.anchor; }) {
      if (name_of) kind = kind.substr(0, kind.find(' ') + 1) + name_of(payload.id);
    }
    return kind + object_of(payload) + details_of(payload);
  });
  return {words, command->session};
}

}  // namespace drumlin::sim
