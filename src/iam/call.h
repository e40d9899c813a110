// Call: one attempt to run an action, on one state of the table of users. Internal to the room.
//
// Actions return a Status, whose code selects IAM's error (service.cpp).
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "iam/service.h"
#include "iam/subject.h"
#include "xml/writer.h"

namespace drumlin::iam {

using Form = std::map<std::string, std::string, std::less<>>;

Status invalid_input(std::string message);
Status no_such_entity(std::string_view noun, std::string_view name);
// kInvalidArgument unless the text is printable UTF-8 of `min` to `max` characters.
Status check_text(std::string_view what, std::string_view text, size_t min, size_t max);
// Such as "Tags.member.1.Key", for index 0.
std::string member_name(std::string_view list, size_t index, std::string_view field);

struct Call {
  const Request& request;
  const Form& form;
  const store::Call& permission;
  Type type;  // of the action's subject
  store::UserTablePtr table;
  XmlNode result;
  Answer& answer;
  bool only_own = false;  // the caller may see no other user than itself
  // How many users, groups and roles have each policy, once attachment_count() has been called.
  mutable std::optional<std::map<std::string_view, size_t>> attachments = {};

  std::string_view tenant() const;
  std::string arn_of(const Subject& subject) const {
    return subject.arn(table->settings().account_id);
  }
  // kPermissionDenied if a policy denies this action on the target: see Subject::spellings().
  Status check_denials(std::vector<std::string> target) const;
  bool has(std::string_view parameter) const { return form.contains(parameter); }
  std::string get(std::string_view parameter, std::string_view otherwise = {}) const;
  // The members of a list; `field` is like ".Key" for one of structures.
  std::vector<std::string> list(std::string_view parameter, std::string_view field = {}) const;
  Result<bool> flag(std::string_view parameter) const;

  // The one that the type's parameter names. Without UserName that is the caller.
  Result<Subject> find(Type wanted) const;
  Result<Subject> subject() const { return find(type); }
  // The page that Marker, MaxItems and PathPrefix select, of the subjects for whose stored names
  // `keep` holds. Tells the client whether more follow. REQUIRES: `types` is ordered by noun.
  using Filter = std::function<bool(Type type, const std::string& stored)>;
  Result<std::vector<Subject>> page(const std::vector<Type>& types, const Filter& keep) const;

  // These yield.
  Status change(store::ChangeUsers command) const;
  // kAborted: it has changed since it was read. `policy_text`: as in shard::PutEntity.
  Status save(const Subject& subject, std::string policy_text = {}) const;
  // Returns it as stored, from a new table.
  Result<Subject> create(const Subject& subject, std::string policy_text = {});

  // The text of a policy of users, from this parameter.
  Result<std::string> policy_document(std::string_view parameter) const;
  Status malformed_policy(std::string message) const;

  // Removes the entries outside the page that Marker and MaxItems select, and tells the client
  // whether more follow.
  template <typename T>
  Status keep_page(std::map<std::string, T>& entries) const {
    DRUMLIN_ASSIGN(const size_t maximum, max_items());
    if (has("Marker")) entries.erase(entries.begin(), entries.upper_bound(get("Marker")));
    result.boolean("IsTruncated", entries.size() > maximum);
    if (entries.size() <= maximum) return {};
    entries.erase(std::next(entries.begin(), static_cast<std::ptrdiff_t>(maximum)), entries.end());
    result.text("Marker", entries.rbegin()->first);
    return {};
  }
  Result<size_t> max_items() const;
};

}  // namespace drumlin::iam
