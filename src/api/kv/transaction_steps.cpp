#include "api/kv/transaction_steps.h"

#include <algorithm>
#include <string_view>

#include "base/check.h"

namespace drumlin::api {
namespace {

using store::TransactionStep;

std::string_view name_of(TransactionStep::What what) {
  using What = TransactionStep::What;
  switch (what) {
    case What::kWrite:
      return "write";
    case What::kPrepare:
      return "prepare";
    case What::kDecide:
      return "decide";
    case What::kFinish:
      return "finish";
    case What::kFence:
      return "fence";
    case What::kForget:
      return "forget";
  }
  DRUMLIN_UNREACHABLE("a step");
}

std::string_view name_of(TransactionStep::Answer answer) {
  using Answer = TransactionStep::Answer;
  switch (answer) {
    case Answer::kYes:
      return "yes";
    case Answer::kLocked:
      return "locked";
    case Answer::kCondition:
      return "condition";
    case Answer::kGivenUp:
      return "given up";
    case Answer::kAlready:
      return "already";
    case Answer::kRefused:
      return "refused";
    case Answer::kSilence:
      return "none";
  }
  DRUMLIN_UNREACHABLE("an answer");
}

double in_ms(Duration d) {
  return static_cast<double>(to_us(d)) / 1000;
}

}  // namespace

void TransactionSteps::add(const std::vector<TransactionStep>& steps) {
  using What = TransactionStep::What;
  for (const TransactionStep& each : steps) {
    const uint32_t attempt = earlier_attempts_ + each.attempt;
    attempts_ = std::max(attempts_, attempt);
    schema::TransactionStep& out =
        out_.emplace_back(schema::TransactionStep{.step = std::string(name_of(each.what)),
                                                  .shard = each.shard,
                                                  .attempt = attempt,
                                                  .sent_ms = in_ms(call_began_ + each.sent),
                                                  .answered_ms = in_ms(call_began_ + each.answered),
                                                  .answer = std::string(name_of(each.answer)),
                                                  .entry = each.entry});
    if (each.id.node != 0) out.transaction = each.id.to_string();
    if (each.what == What::kPrepare) out.in_order = each.in_order;
    if (each.what == What::kPrepare) out.staged = each.staged;
    if (each.what == What::kDecide || each.what == What::kFinish) out.commit = each.commit;
    if (each.in_line > Duration(0)) out.in_line_ms = in_ms(each.in_line);
  }
}

}  // namespace drumlin::api
