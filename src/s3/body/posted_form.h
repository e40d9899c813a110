// PostedForm: an incoming upload by POST form. Its fields are turned into the target and headers of
// a PutObject, and the form then serves as the body of that PutObject. Call in this order:
//
//   open()           reads the fields before the file
//   signed_policy()  must be verified before any field is trusted
//   check_policy()   checks that the signer allows this upload, unless the form is anonymous
//   limit()          limits the file's size; then read() returns its bytes
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "auth/sigv4.h"
#include "s3/body/form.h"
#include "s3/protocol/request.h"

namespace drumlin::s3 {

class PostedForm final : public BodySource {
 public:
  // `sent` and `body` must outlive this object.
  PostedForm(const http::RequestHead& sent, BodySource& body) : sent_(sent), body_(body) {}

  // Yields. kPreconditionFailed: the body is not a form. kMalformedPostRequest,
  // kMissingContentLength, kMaxPostPreDataLengthExceeded. kInvalidArgument: a field or the file is
  // missing, or a field is not a valid header. Errors of parse_target() for the key.
  Check open(const std::string& bucket);

  // A form without a policy and a signature is anonymous.
  bool is_signed() const;
  // kInvalidArgument: the policy or a field of the signature is missing. REQUIRES: is_signed().
  Outcome<auth::SignedPolicy> signed_policy() const;
  // See PostPolicy::check().
  Check check_policy(WallTime now);

  // Adds to `verified` what the field x-amz-content-sha256 says of the file. kInvalidArgument.
  // REQUIRES: check_policy() has succeeded.
  Check declare_payload(auth::Verified& verified) const;

  // The PutObject that the form stands for.
  const http::RequestHead& head() const { return head_; }
  const Target& target() const { return target_; }

  // Limits the file's size, in addition to the policy. kEntityTooLarge if the file is already known
  // to exceed it. Yields.
  Check limit(uint64_t max);
  Result<size_t> read(std::span<char> into) override;
  bool tells_its_end() const override { return true; }
  uint64_t file_bytes() const { return taken_; }  // read so far
  // Why read() failed, if there is a more precise error than its status.
  const std::optional<Error>& refusal() const { return refusal_; }

  // Returns the field with this lower-case name, or an empty string.
  std::string_view get(std::string_view name) const;
  const http::RequestHead& sent() const { return sent_; }

 private:
  Check read_fields();
  Check merge_fields();
  Check make_headers();
  Status fetch();
  Status refuse(Error error);

  const http::RequestHead& sent_;
  BodySource& body_;
  std::optional<FormParser> parser_;
  Parameters fields_;  // each name once, in lower case
  http::RequestHead head_;
  Target target_;
  uint64_t min_ = 0;
  uint64_t max_ = UINT64_MAX;
  uint64_t taken_ = 0;     // of the file
  uint64_t expected_ = 0;  // its length, if it is the last field
  std::string piece_;      // a reused read buffer
  std::optional<Error> refusal_;
};

}  // namespace drumlin::s3
