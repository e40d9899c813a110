#include "iam/call.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/role_name.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "iam/letter_case.h"

namespace drumlin::iam {
namespace {

// The audit log gets the stored spelling, so that a search for it finds the request.
void note_spelling(const Subject& subject, Answer& answer) {
  const std::string stored = subject.resource();
  const auto correct = [&](std::string& noted) {
    if (lower(noted) == lower(stored)) noted = stored;
  };
  correct(answer.resource);
  std::ranges::for_each(answer.related, correct);
}

}  // namespace

Status invalid_input(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Status no_such_entity(std::string_view noun, std::string_view name) {
  return {Code::kNotFound, fmt::format("The {} {} cannot be found", noun, name)};
}

Status check_text(std::string_view what, std::string_view text, size_t min, size_t max) {
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\n' && c != '\t'; };
  const auto begins_character = [](unsigned char c) { return (c & 0xc0) != 0x80; };
  const auto length = static_cast<size_t>(std::ranges::count_if(text, begins_character));
  if (valid_utf8(text) && std::ranges::none_of(text, is_control) && length >= min && length <= max)
    return {};
  return invalid_input(fmt::format("{} must have {} to {} printable characters", what, min, max));
}

std::string member_name(std::string_view list, size_t index, std::string_view field) {
  return fmt::format("{}.member.{}{}", list, index + 1, field);
}

std::string_view Call::tenant() const {
  return tenant_of_name(request.who.name);
}

std::string Call::get(std::string_view parameter, std::string_view otherwise) const {
  const auto found = form.find(parameter);
  return found == form.end() ? std::string(otherwise) : found->second;
}

std::vector<std::string> Call::list(std::string_view parameter, std::string_view field) const {
  std::vector<std::string> out;
  while (has(member_name(parameter, out.size(), field)))
    out.push_back(get(member_name(parameter, out.size(), field)));
  return out;
}

Result<bool> Call::flag(std::string_view parameter) const {
  const std::string value = get(parameter, "false");
  if (value == "true" || value == "false") return value == "true";
  return invalid_input(fmt::format("{} must be true or false", parameter));
}

Status Call::check_denials(std::vector<std::string> target) const {
  const std::string action = "iam:" + std::string(request.action);
  return auth::authorize_identity(request.who, {action, std::move(target)}, request.facts);
}

Result<Subject> Call::find(Type wanted) const {
  const TypeNames& names = names_of(wanted);
  std::string given = get(names.parameter);
  if (wanted == Type::kUser) {
    const shard::UserRecord* const own = table->user(request.who.user);
    const bool is_user = own != nullptr && !is_role_name(own->name);
    if (!has(names.parameter)) {
      if (!is_user)
        return invalid_input("UserName is required, because the caller is root or a role");
      given = without_tenant(own->name);
      answer.resource = "user/" + own->name;
    }
    const auto is_caller = [&] {
      const auto spelling = stored_spelling(*table, wanted, tenant(), given);
      return is_user && spelling.ok() && *spelling == without_tenant(own->name);
    };
    if (only_own && !is_caller()) {
      return Status(Code::kPermissionDenied,
                    "admin:ManageOwnKeys covers only the caller itself: leave out UserName");
    }
  }
  const bool by_arn = wanted == Type::kPolicy || wanted == Type::kProvider;
  if (by_arn && name_in_arn(given, wanted).empty()) {
    return invalid_input(
        fmt::format("{} must be like arn:aws:iam:::{}/NAME", names.parameter, names.noun));
  }
  const std::string_view whole = by_arn ? name_in_arn(given, wanted) : given;
  const size_t name_at = by_arn ? whole.rfind('/') + 1 : 0;
  DRUMLIN_ASSIGN(std::string name,
                 stored_spelling(*table, wanted, tenant(), whole.substr(name_at)));
  name.insert(0, whole.substr(0, name_at));
  auto found = (by_arn ? find_by_arn : find_subject)(*table, wanted, tenant(), name);
  if (found && name != whole) note_spelling(*found, answer);
  if (found) return std::move(*found);
  if (given.starts_with("arn:aws:iam::aws:policy/")) {
    return Status(Code::kNotFound,
                  "Of the policies of AWS, only AmazonS3FullAccess and AmazonS3ReadOnlyAccess "
                  "exist here. Use a built-in one, or create your own");
  }
  return no_such_entity(names.noun, given);
}

Result<std::vector<Subject>> Call::page(const std::vector<Type>& types, const Filter& keep) const {
  DRUMLIN_ASSIGN(const size_t maximum, max_items());
  const std::string marker = get("Marker");
  const std::string path = get("PathPrefix");
  std::vector<Subject> out;
  std::string last;  // the marker of out.back()
  bool truncated = false;
  for (const Type each : types) {
    const std::string label = types.size() > 1 ? std::string(names_of(each).noun) + "/" : "";
    const bool resumes = marker.starts_with(label);
    if (truncated || (!resumes && marker > label)) continue;
    const std::string after = resumes ? marker.substr(label.size()) : "";
    each_listed_name(*table, each, tenant(), after, [&](std::string_view name) {
      const std::string stored = stored_name(each, tenant(), name);
      if (!keep(each, stored) ||
          !std::string("/").append(table->path_of(names_of(each).kind, stored)).starts_with(path)) {
        return true;
      }
      truncated = out.size() == maximum;
      if (truncated) return false;
      if (auto found = find_subject(*table, each, tenant(), name)) out.push_back(std::move(*found));
      last = label + std::string(name);
      return true;
    });
  }
  result.boolean("IsTruncated", truncated);
  if (truncated) result.text("Marker", last);
  return out;
}

Status Call::change(store::ChangeUsers command) const {
  return request.store.ask(std::move(command), permission).status();
}

Status Call::save(const Subject& subject, std::string policy_text) const {
  if (subject.type == Type::kPolicy && subject.policy == nullptr) {
    return invalid_input("The policy " + subject.name +
                         " is built in: create one of this name to replace it");
  }
  shard::PutEntity put{subject.entity, false, std::move(policy_text)};
  if (!put.policy_text.empty()) put.replaced_text = subject.text;
  Status saved = change({std::move(put)});
  if (saved.is(Code::kFailedPrecondition)) return {Code::kAborted, saved.message()};
  return saved;
}

Result<Subject> Call::create(const Subject& subject, std::string policy_text) {
  const Status created = change({shard::PutEntity{subject.entity, true, std::move(policy_text)}});
  if (created.is(Code::kAlreadyExists)) {
    return Status(Code::kAlreadyExists, fmt::format("The {} {} already exists",
                                                    names_of(subject.type).noun, subject.name));
  }
  DRUMLIN_TRY(created);
  auto fresh = request.store.ask(store::GetUsers{/*now=*/true}, permission);
  if (!fresh.ok()) return Status(Code::kOutcomeUnknown, fresh.status().message());
  table = std::move(*fresh);
  auto found = find_subject(*table, subject.type, tenant(), subject.name);
  if (found) return std::move(*found);
  return Status(Code::kOutcomeUnknown, "another request has deleted it at once");
}

Result<std::string> Call::policy_document(std::string_view parameter) const {
  std::string text = get(parameter);
  std::string detail;
  const auto policy = auth::UserPolicy::parse_new(text, &detail);
  if (!policy.ok())
    return malformed_policy(policy.status().message() +
                            (detail.empty() ? "" : " (" + detail + ")"));
  answer.warnings = policy->warnings();
  return text;
}

Status Call::malformed_policy(std::string message) const {
  answer.error = "MalformedPolicyDocument";
  return invalid_input(std::move(message));
}

Result<size_t> Call::max_items() const {
  constexpr uint64_t kMax = 1000;
  const uint64_t count = parse_unsigned(get("MaxItems", "100")).value_or(0);
  if (count == 0 || count > kMax) return invalid_input("MaxItems is a number from 1 to 1000");
  return static_cast<size_t>(count);
}

}  // namespace drumlin::iam
