#include "txn/resolver.h"

#include "base/rule.h"

namespace drumlin::txn {

Sends Resolver::start() const {
  if (!DRUMLIN_RULE("ask-the-anchor")) return {{Send::What::kFinish, shard_, false}};
  return {{Send::What::kAsk, asked_shard(), false}};
}

Sends Resolver::asked(Answer answer) {
  if (answer == Answer::kMissing && !fenced_) return {{Send::What::kFence, asked_shard(), false}};
  if (answer != Answer::kStaged) return finish(answer == Answer::kCommitted);
  waits_ = unasked_.empty();
  if (waits_) return {};
  if (unasked_.size() == 1) return finish(true);
  unasked_.pop_back();
  fenced_ = false;
  return start();
}

Sends Resolver::fenced(Fenced fenced) {
  fenced_ = true;
  return fenced == Fenced::kNeverPrepared ? finish(false) : start();
}

Sends Resolver::finish(bool commit) {
  committed_ = commit;
  if (!unasked_.empty()) return {{Send::What::kDecide, anchor_, commit}};
  if (shard_ == anchor_) return {};  // kAsk has already ended it there
  return {{Send::What::kFinish, shard_, commit}};
}

}  // namespace drumlin::txn
