// Status and Result<T>: how every room reports an outcome that a caller may act on.
//
// Three kinds of trouble are kept apart: expected outcomes are returned as a Status; programmer
// errors fail a CHECK (base/check.h) and crash; damaged bytes are returned as kCorrupt and then
// repaired by whoever has a copy. Exceptions do not cross rooms. A code exists only if some caller
// acts on it differently; the message is for people.
#pragma once

#include <cstdint>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"

namespace drumlin {

enum class Code : unsigned char {
  kOk = 0,
  kNotFound,            // the named thing does not exist
  kAlreadyExists,       // the named thing exists and must not
  kInvalidArgument,     // the caller's input is wrong; retrying the same is useless
  kFailedPrecondition,  // a stated condition does not hold (If-Match, bucket not empty)
  kAborted,             // lost against something concurrent; the caller may start over
  kUnavailable,         // nothing was applied; retrying later may work
  kOutcomeUnknown,      // it may or may not have been applied
  kNotLeader,           // nothing was applied; ask the leader
  kTimeout,             // a deadline passed (for a write above Raft: kOutcomeUnknown instead)
  kCancelled,           // the wait was cancelled or the object closed under it
  kClosed,              // the other side closed the connection
  kIo,                  // the device or the operating system reported an error
  kNoSpace,             // the device is full
  kCorrupt,             // bytes do not match their checksum or format
  kTooLarge,            // over a documented limit
  kPermissionDenied,    // authenticated or not, this caller may not
  kWouldBlock,          // the answer needs the disk and the caller asked not to wait for it
  kExhausted,           // a bounded resource is in full use; back off
  kRefused,             // the peer refuses to talk to us at all (identity, version, secret)
  kUnsupported,         // a format version or feature that this build does not have
  kReadOnly,            // nothing was applied: the cluster is a standby, or takes no writes for now
};

std::string_view code_name(Code code);

// Tells failures with the same Code apart, where a caller must. It is not sent to other nodes.
enum class Reason : unsigned char {
  kNone = 0,
  kAclsDisabled,         // kFailedPrecondition: the bucket takes no access control lists
  kNoEncryptionKey,      // kFailedPrecondition: the key ring lacks the key of an object
  kKeyServer,            // the key server failed or refused; clients may see the message
  kCustomerKeysBlocked,  // kPermissionDenied: the bucket refuses keys that clients bring
  kValueTooLarge,        // kTooLarge: one value of the key-value API, not the whole request
  kTlsHandshake,         // the failure happened during a TLS handshake
  kClosedByServer,       // kClosed: an HTTP server closed the connection instead of answering
  kOverQuota,            // kNoSpace: a quota is used up, not a disk
  kPortInUse,            // kAlreadyExists: a port of the node is taken
  kDriveAway,            // kUnavailable: a drive that may have the file cannot be asked
  kTooFewFragments,      // kUnavailable, kCorrupt: a body is unreadable; clients may see why
  kDeletesPending,       // kFailedPrecondition: an empty bucket has deletes to replicate
  kForbiddenPath,  // kPermissionDenied: an owner or a mode forbids it, and nothing was changed
};

// Only the test for success is inline. Thousands of places make, copy and destroy a Status, and
// inline string code in each of them took a fifth of the build time.
class [[nodiscard]] Status {
 public:
  Status() = default;  // OK
  explicit Status(Code code) : code_(code) {}
  Status(Code code, const char* message);
  Status(Code code, std::string&& message);
  Status(Code code, const std::string& message);
  Status(Code code, Reason reason, std::string_view message);
  // kNotLeader. `leader`: the id of the node to ask instead; 0 if it is unknown.
  static Status not_leader(uint64_t leader);
  // Nodes exchange only code and message; the message of not_leader() is the id.
  static Status from_wire(Code code, std::string_view message);

  Status(const Status& other);
  Status(Status&& other) noexcept
      : details_(other.details_), code_(other.code_), reason_(other.reason_) {
    other.details_ = nullptr;
  }
  Status& operator=(const Status& other);
  Status& operator=(Status&& other) noexcept;
  ~Status() {
    if (details_ != nullptr) release(details_);
  }

  bool ok() const { return code_ == Code::kOk; }
  Code code() const { return code_; }
  bool is(Code code) const { return code_ == code; }
  bool is(Reason reason) const { return reason_ == reason; }
  // See not_leader(). 0 for any other status.
  uint64_t leader_hint() const;
  // For people. Code never compares it: tools/tidy.py checks that.
  const std::string& message() const;

  // "not_found: no such file /x". For logs and errors shown to people.
  std::string to_string() const;

  // The same code and reason, with "context: " put before the message.
  Status with_context(std::string_view context) const;
  // The same code and reason, with `text` put after the message.
  Status with_suffix(std::string_view text) const;
  // The same code and message.
  Status with_reason(Reason reason) const;

  // States in the code that an error is deliberately not acted upon. Say why beside it.
  void ignore() const {}

 private:
  struct Details;
  static void release(Details* details) noexcept;

  Details* details_ = nullptr;  // owned; nullptr if there is no message
  Code code_ = Code::kOk;
  Reason reason_ = Reason::kNone;
};

namespace status_internal {
[[noreturn]] void no_value(const Status& status);
[[noreturn]] void no_error();
}  // namespace status_internal

// A T, or the Status that explains why there is none. Never holds an OK status without a value.
template <typename T>
class [[nodiscard]] Result {
 public:
  using value_type = T;
  // NOLINTBEGIN(google-explicit-constructor)
  Result(Status status) : status_(std::move(status)) {
    if (ok()) status_internal::no_error();
  }
  // Not by value: that moves twice, and moving a record of many strings is not cheap.
  Result(T&& value) : value_(std::move(value)) {}
  Result(const T& value) : value_(value) {}
  // NOLINTEND(google-explicit-constructor)
  Result(Code code, std::string message) : Result(Status(code, std::move(message))) {}

  Result(const Result& other) : status_(other.status_) {
    if (ok()) new (&value_) T(other.value_);
  }
  Result(Result&& other) noexcept : status_(std::move(other.status_)) {
    if (ok()) new (&value_) T(std::move(other.value_));
  }
  Result& operator=(const Result& other) { return *this = Result(other); }
  Result& operator=(Result&& other) noexcept {
    if (this == &other) return *this;
    if (ok()) value_.~T();
    status_ = std::move(other.status_);
    if (ok()) new (&value_) T(std::move(other.value_));
    return *this;
  }
  ~Result() {
    if (ok()) value_.~T();
  }

  bool ok() const { return status_.ok(); }
  const Status& status() const { return status_; }
  Code code() const { return status_.code(); }
  bool is(Code code) const { return status_.is(code); }
  bool is(Reason reason) const { return status_.is(reason); }

  T& value() & {
    check_ok();
    return value_;
  }
  const T& value() const& {
    check_ok();
    return value_;
  }
  T value() && {  // not T&&: a reference bound to f().value() lives on
    check_ok();
    return std::move(value_);
  }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T operator*() && { return std::move(*this).value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

 private:
  void check_ok() const {
    if (!ok()) status_internal::no_value(status_);
  }
  Status status_;
  // Alive exactly if ok(). A std::optional here instantiates dozens of templates for each T.
  union {
    T value_;
  };
};

}  // namespace drumlin

// Returns from the enclosing function (which returns Status or a Result) if `expr` is not OK.
#define DRUMLIN_TRY(expr)                              \
  do {                                                 \
    ::drumlin::Status drumlin_status_ = (expr);        \
    if (!drumlin_status_.ok()) return drumlin_status_; \
  } while (false)

// DRUMLIN_ASSIGN(auto x, f()): x = the value of f(), or return its status.
#define DRUMLIN_ASSIGN(decl, expr) \
  DRUMLIN_ASSIGN_IMPL_(DRUMLIN_CONCAT_(drumlin_result_, __LINE__), decl, expr)
#define DRUMLIN_ASSIGN_IMPL_(tmp, decl, expr) \
  auto tmp = (expr);                          \
  if (!tmp.ok()) return tmp.status();         \
  decl = std::move(*tmp)
#define DRUMLIN_CONCAT_(a, b) DRUMLIN_CONCAT2_(a, b)
#define DRUMLIN_CONCAT2_(a, b) a##b
