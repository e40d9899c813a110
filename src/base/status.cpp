#include "base/status.h"

#include "base/text/text.h"

namespace drumlin {

std::string_view code_name(Code code) {
  switch (code) {
    case Code::kOk:
      return "ok";
    case Code::kNotFound:
      return "not_found";
    case Code::kAlreadyExists:
      return "already_exists";
    case Code::kInvalidArgument:
      return "invalid_argument";
    case Code::kFailedPrecondition:
      return "failed_precondition";
    case Code::kAborted:
      return "aborted";
    case Code::kUnavailable:
      return "unavailable";
    case Code::kOutcomeUnknown:
      return "outcome_unknown";
    case Code::kNotLeader:
      return "not_leader";
    case Code::kTimeout:
      return "timeout";
    case Code::kCancelled:
      return "cancelled";
    case Code::kClosed:
      return "closed";
    case Code::kIo:
      return "io";
    case Code::kNoSpace:
      return "no_space";
    case Code::kCorrupt:
      return "corrupt";
    case Code::kTooLarge:
      return "too_large";
    case Code::kPermissionDenied:
      return "permission_denied";
    case Code::kWouldBlock:
      return "would_block";
    case Code::kExhausted:
      return "exhausted";
    case Code::kRefused:
      return "refused";
    case Code::kReadOnly:
      return "read_only";
    case Code::kUnsupported:
      return "unsupported";
  }
  return "unknown_code";
}

struct Status::Details {
  std::string message;
  uint64_t leader = 0;
};

Status::Status(Code code, const char* message)
    : Status(code, std::string(message != nullptr ? message : "")) {}

Status::Status(Code code, std::string&& message)
    : details_(message.empty() ? nullptr : new Details{std::move(message)}), code_(code) {}

Status::Status(Code code, const std::string& message) : Status(code, std::string(message)) {}

Status::Status(Code code, Reason reason, std::string_view message)
    : Status(code, std::string(message)) {
  reason_ = reason;
}

Status Status::not_leader(uint64_t leader) {
  Status out(Code::kNotLeader, std::to_string(leader));
  out.details_->leader = leader;
  return out;
}

Status Status::from_wire(Code code, std::string_view message) {
  const auto leader = code == Code::kNotLeader ? parse_unsigned(message) : std::nullopt;
  return leader ? not_leader(*leader) : Status(code, std::string(message));
}

Status::Status(const Status& other)
    : details_(other.details_ != nullptr ? new Details(*other.details_) : nullptr),
      code_(other.code_),
      reason_(other.reason_) {}

Status& Status::operator=(const Status& other) {
  if (this != &other) *this = Status(other);
  return *this;
}

Status& Status::operator=(Status&& other) noexcept {
  delete std::exchange(details_, std::exchange(other.details_, nullptr));
  code_ = other.code_;
  reason_ = other.reason_;
  return *this;
}

void Status::release(Details* details) noexcept {
  delete details;
}

uint64_t Status::leader_hint() const {
  return details_ != nullptr ? details_->leader : 0;
}

const std::string& Status::message() const {
  static const std::string kNoMessage;
  return details_ != nullptr ? details_->message : kNoMessage;
}

std::string Status::to_string() const {
  std::string out(code_name(code_));
  if (details_ != nullptr) out += ": " + message();
  return out;
}

Status Status::with_context(std::string_view context) const {
  if (ok()) return *this;
  return {code_, reason_, std::string(context) + (details_ != nullptr ? ": " + message() : "")};
}

Status Status::with_suffix(std::string_view text) const {
  if (ok()) return *this;
  return {code_, reason_, message() + std::string(text)};
}

Status Status::with_reason(Reason reason) const {
  return {code_, reason, message()};
}

void status_internal::no_value(const Status& status) {
  check_failed(__FILE__, __LINE__, "result.ok()", status.to_string());
}

void status_internal::no_error() {
  check_failed(__FILE__, __LINE__, "!status.ok()", "a Result without a value needs an error");
}

}  // namespace drumlin
