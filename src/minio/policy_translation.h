// Translates MinIO's user policies into ones that allow the same requests here, and never more.
// The language is the same, but the meaning of some actions and resources is not. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"

namespace drumlin::minio {

// Of stored names: some of MinIO's built-in policies have the names of Drumlin's, and other rights.
inline constexpr std::string_view kPolicyPrefix = "minio-";
// The name of a policy_document() without statements.
inline constexpr const char* kNoRights = "minio.no-rights";

// In Drumlin's terms.
struct Statement {
  bool allows = false;
  std::set<std::string> actions;        // all of S3, or all of administration
  std::set<std::string> paths = {"*"};  // patterns of BUCKET[/KEY]
  bool not_paths = false;
  boost::json::object condition = {};
};
using Statements = std::vector<Statement>;

// Phrases that say which rights are lost.
using LostRights = std::set<std::string>;

// `user`: the value of ${aws:username}, if the policy's holder has another name here. kCorrupt: the
// document is no policy.
Result<Statements> translate_policy(const boost::json::value& document,
                                    const std::optional<std::string>& user, LostRights& lost);

// What MinIO's root may do.
Statements all_rights();
// Denies everything after a time in RFC 3339.
Statement deny_after(const std::string& time);

// Allows what both allow. REQUIRES: both were translated for a `user`.
Statements intersect(const Statements& first, const Statements& second, LostRights& lost);

// A document that Drumlin accepts. Without statements it grants nothing, but still takes the
// default rights of a user away.
std::string policy_document(const Statements& statements, LostRights& lost);

}  // namespace drumlin::minio
