// The request context of policies: the caller and the values of condition keys.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/policy/values.h"
#include "auth/principal.h"
#include "base/time.h"

namespace drumlin::auth {

// The condition keys that a request can have here, and two that stand for all others.
enum class PolicyKey : uint8_t {
  kCurrentTime,
  kEpochTime,
  kMultiFactor,
  kPrincipalAccount,
  kPrincipalArn,
  kPrincipalIsService,
  kPrincipalType,
  kReferer,
  kRequestedRegion,
  kResourceAccount,  // of the bucket's owner: account_of_user()
  kSecureTransport,
  kSourceIp,
  kTokenIssueTime,
  kUserAgent,
  kUserId,
  kUsername,
  kViaService,
  kAcl,
  kAuthType,
  kContentSha256,
  kCopySource,
  kCustomerAlgorithm,
  kDelimiter,
  kExistingObjectTag,  // one for each tag
  kGrantFullControl,
  kGrantRead,
  kGrantReadAcp,
  kGrantWrite,
  kGrantWriteAcp,
  kIfMatch,
  kIfNoneMatch,
  kKmsKeyId,
  kLegalHold,
  kLocationConstraint,
  kLockMode,
  kMaxKeys,
  kMetadataDirective,
  kObjectCreation,  // if absent, authorize() takes it as true for s3:PutObject
  kObjectOwnership,
  kPrefix,
  kRedirectLocation,
  kRequestObjectTag,      // one for each tag
  kRequestObjectTagKeys,  // the only one with several values
  kRetainUntil,
  kRetentionDays,
  kServerSideEncryption,
  kSignatureAge,
  kSignatureVersion,
  kStorageClass,
  kTlsVersion,
  kVersionId,
  kOfTrust,      // only in statements about sts: actions; the tag names the key
  kTarget,       // of an iam: or sts: action: each spelling of it, such as "role/PATH/NAME"
  kAbsent,       // never has a value, nor would it at Amazon: no VPC, no organization, ...
  kUnsupported,  // never has a value, though it might have one at Amazon
};

// A key as policies name it: "aws:SourceIp", "s3:ExistingObjectTag/colour".
struct PolicyKeyName {
  PolicyKey key = PolicyKey::kAbsent;
  std::string tag = {};  // after the slash, if the key has one

  bool operator==(const PolicyKeyName&) const = default;
};
// Ignores case, except in the tag. Returns nullopt if bucket policies may not use the key.
std::optional<PolicyKeyName> policy_key(std::string_view name);

// The tags of PolicyKey::kOfTrust, besides "PROVIDER:CLAIM".
inline constexpr std::string_view kExternalIdKey = "sts:externalid";
inline constexpr std::string_view kSessionNameKey = "sts:rolesessionname";

// The caller. A user's ARN is "arn:aws:iam:::user/NAME", root's "arn:aws:iam:::root", and a
// role's "arn:aws:iam:::role/NAME". Policies may add the account and the path (decision 82).
struct PolicyCaller {
  enum class Kind : uint8_t { kAnonymous, kUser, kRoot };
  Kind kind = Kind::kAnonymous;
  std::string name = {};  // of a user
  std::string id = {};    // canonical: 64 hex digits; empty for kAnonymous
  std::string account = {};
  // These three are as in Principal.
  std::string account_id = {};
  std::string path = {};
  bool shares_arn = false;
  std::string session = {};  // the name of a role's session
  bool foreign = false;      // the resource belongs to another tenant

  // With account and path if there is an account_id. Empty if the caller has no name.
  std::string arn() const;
  // Whether a principal such as "[TENANT/][PATH/]NAME" means this user. `restricts`: a match takes
  // rights away, so one that is in doubt counts.
  bool has_name(std::string_view principal, bool restricts) const;
};
// Whether the text has the 12 digits of an AWS account.
bool is_account_id(std::string_view text);
// Whether an ARN with this account is about this cluster. `own` is the setting auth.account_id.
bool is_local_account(std::string_view account, std::string_view own);
// The equivalent of an AWS account id: 12 digits or more. Each user is a separate account.
std::string account_of_user(uint64_t user);
// Root's id is derived from its access key.
PolicyCaller policy_caller(const Principal& who, std::string_view root_access_key);

class PolicyContext {
 public:
  // Adds the keys that describe the caller.
  explicit PolicyContext(PolicyCaller caller);

  const PolicyCaller& caller() const { return caller_; }
  // The value of kSourceIp, parsed once for all conditions; nullopt if absent or malformed.
  const std::optional<PolicyNetwork>& source() const { return source_; }
  // Adds a value to the key. An empty string counts as a value.
  void add(PolicyKey key, std::string value) { add({key, {}}, std::move(value)); }
  void add(PolicyKeyName name, std::string value);
  // A value that earlier releases gave the key. It still counts where a match takes rights away.
  void add_former(PolicyKeyName name, std::string value);
  void set_foreign() { caller_.foreign = true; }
  void add_time(WallTime now);  // kCurrentTime and kEpochTime
  // kRequestedRegion, and kTlsVersion from "TLSv1.3" unless that is empty.
  void add_endpoint(std::string_view region, std::string_view tls_version);
  void add_session(WallTime issued);  // the keys of temporary credentials
  void add_new_tag(std::string_view key, std::string_view value);  // of the object to be written
  // Adds kRetainUntil and kRetentionDays, which is rounded up to whole days.
  void add_retention(WallTime until, WallTime now);
  // REQUIRES: `key` is not kSourceIp.
  void remove(PolicyKey key);
  // The same request at a later time, for one that has no end. Its caller may have been renamed.
  PolicyContext renewed(PolicyCaller caller, WallTime now) const;

  bool has(PolicyKey key) const {
    return values({key, {}}, [](std::string_view) { return false; });
  }

  // Calls `each(value)` while it returns true. False: there was no value.
  template <typename Each>
  bool values(const PolicyKeyName& name, Each each) const {
    bool any = false;
    for (const Entry& entry : entries_) {
      if (entry.name.key != name.key || entry.name.tag != name.tag) continue;
      any = true;
      if (!each(std::string_view(entry.value))) break;
    }
    return any;
  }

  // Other spellings of the key's value. `restricts`: as in PolicyCaller::has_name().
  std::vector<std::string> aliases(const PolicyKeyName& name, bool restricts) const;

 private:
  struct Entry {
    PolicyKeyName name;
    std::string value;
  };
  PolicyCaller caller_;
  std::vector<Entry> entries_;
  std::vector<Entry> former_;
  std::optional<PolicyNetwork> source_;
};

}  // namespace drumlin::auth
