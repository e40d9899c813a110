#include "iam/service.h"

#include <fmt/format.h>

#include <set>

#include "base/tenant.h"
#include "base/text/text.h"
#include "iam/actions.h"

namespace drumlin::iam {
namespace {

// Of several requests that change one subject at once, at least one succeeds in each attempt.
constexpr int kMaxAttempts = 32;
constexpr size_t kMaxLoggedBytes = 300;

constexpr unsigned bit_of(Type type) {
  return 1U << static_cast<unsigned>(type);
}
constexpr unsigned kUsers = bit_of(Type::kUser);
constexpr unsigned kGroups = bit_of(Type::kGroup);
constexpr unsigned kRoles = bit_of(Type::kRole);
constexpr unsigned kPolicies = bit_of(Type::kPolicy);
constexpr unsigned kProviders = bit_of(Type::kProvider);
constexpr unsigned kHolders = kUsers | kGroups | kRoles;
constexpr unsigned kTagged = kUsers | kRoles | kPolicies | kProviders;
constexpr unsigned kAllTypes = kTagged | kGroups;
constexpr Type kTypes[] = {Type::kUser, Type::kGroup, Type::kRole, Type::kPolicy, Type::kProvider};

// A star stands for TypeNames::element in the name, and for TypeNames::parameter in the parameters.
// "[]" marks a list. Actions that begin with List also take Marker and MaxItems.
struct ActionRow {
  std::string_view name;
  unsigned types;
  Status (*run)(Call& call);
  std::string_view required = {};
  std::string_view optional = {};
  bool also_own = false;  // admin:ManageOwnKeys allows it for the caller itself
};
constexpr bool kAlsoOwn = true;
// clang-format off
constexpr ActionRow kActions[] = {
    // Users
    {"CreateUser", kUsers, create_subject, "UserName", "Path Tags[]"},
    {"GetUser", kUsers, get_subject, "", "UserName", kAlsoOwn},
    {"UpdateUser", kUsers, update_subject, "UserName", "NewPath NewUserName"},
    {"CreateAccessKey", kUsers, create_access_key, "", "UserName", kAlsoOwn},
    {"ListAccessKeys", kUsers, list_access_keys, "", "UserName", kAlsoOwn},
    {"UpdateAccessKey", kUsers, update_access_key, "AccessKeyId Status", "UserName", kAlsoOwn},
    {"DeleteAccessKey", kUsers, delete_access_key, "AccessKeyId", "UserName", kAlsoOwn},
    {"GetAccessKeyLastUsed", kUsers, get_key_last_used, "AccessKeyId", "", kAlsoOwn},
    {"GetAccountSummary", kUsers, get_account_summary},
    {"ListGroupsForUser", kUsers, list_groups_of_user, "UserName"},
    {"GetLoginProfile", kUsers, no_login_profile, "", "UserName"},
    {"DeleteLoginProfile", kUsers, no_login_profile, "", "UserName"},
    {"ListMFADevices", kUsers, list_nothing, "", "UserName"},
    {"ListSSHPublicKeys", kUsers, list_nothing, "", "UserName"},
    {"ListSigningCertificates", kUsers, list_nothing, "", "UserName"},
    {"ListServiceSpecificCredentials", kUsers, list_nothing, "", "UserName ServiceName"},
    {"ListVirtualMFADevices", kUsers, list_nothing, "", "AssignmentStatus"},
    // Groups
    {"CreateGroup", kGroups, create_subject, "GroupName", "Path"},
    {"GetGroup", kGroups, get_subject, "GroupName", "Marker MaxItems"},
    {"UpdateGroup", kGroups, update_subject, "GroupName", "NewPath NewGroupName"},
    {"AddUserToGroup", kGroups, add_to_group, "GroupName UserName"},
    {"RemoveUserFromGroup", kGroups, remove_from_group, "GroupName UserName"},
    // Roles
    {"CreateRole", kRoles, create_subject, "RoleName AssumeRolePolicyDocument", "Path Description MaxSessionDuration Tags[]"},
    {"GetRole", kRoles, get_subject, "RoleName"},
    {"UpdateRole", kRoles, update_subject, "RoleName", "Description MaxSessionDuration"},
    {"UpdateRoleDescription", kRoles, update_subject, "RoleName Description"},
    {"UpdateAssumeRolePolicy", kRoles, update_subject, "RoleName PolicyDocument"},
    {"ListInstanceProfilesForRole", kRoles, list_nothing, "RoleName"},
    // Managed policies
    {"CreatePolicy", kPolicies, create_subject, "PolicyName PolicyDocument", "Path Description Tags[]"},
    {"GetPolicy", kPolicies, get_subject, "PolicyArn"},
    {"ListPolicies", kPolicies, list_subjects, "", "PathPrefix Scope OnlyAttached"},
    {"ListEntitiesForPolicy", kPolicies, list_policy_holders, "PolicyArn", "PathPrefix EntityFilter"},
    {"CreatePolicyVersion", kPolicies, create_policy_version, "PolicyArn PolicyDocument", "SetAsDefault"},
    {"GetPolicyVersion", kPolicies, get_policy_version, "PolicyArn VersionId"},
    {"ListPolicyVersions", kPolicies, list_policy_versions, "PolicyArn"},
    {"SetDefaultPolicyVersion", kPolicies, set_default_policy_version, "PolicyArn VersionId"},
    {"DeletePolicyVersion", kPolicies, delete_policy_version, "PolicyArn VersionId"},
    // OpenID providers
    {"Create*", kProviders, create_provider, "Url", "ClientIDList[] ThumbprintList[] Tags[]"},
    {"Get*", kProviders, get_provider, "*"},
    {"List*s", kProviders, list_providers},
    {"AddClientIDTo*", kProviders, add_client_id, "* ClientID"},
    {"RemoveClientIDFrom*", kProviders, remove_client_id, "* ClientID"},
    {"Update*Thumbprint", kProviders, update_thumbprints, "*", "ThumbprintList[]"},
    // Several types
    {"List*s", kHolders, list_subjects, "", "PathPrefix"},
    {"Delete*", kAllTypes, delete_subject, "*"},
    {"Tag*", kTagged, update_subject, "*", "Tags[]"},
    {"Untag*", kTagged, untag_subject, "*", "TagKeys[]"},
    {"List*Tags", kTagged, list_tags, "*"},
    {"Put*Policy", kHolders, put_inline_policy, "* PolicyName PolicyDocument"},
    {"Get*Policy", kHolders, get_inline_policy, "* PolicyName"},
    {"List*Policies", kHolders, list_inline_policies, "*"},
    {"Delete*Policy", kHolders, delete_inline_policy, "* PolicyName"},
    {"Attach*Policy", kHolders, attach_policy, "* PolicyArn"},
    {"Detach*Policy", kHolders, detach_policy, "* PolicyArn"},
    {"ListAttached*Policies", kHolders, list_attached_policies, "*", "PathPrefix"},
};
// clang-format on

struct ErrorRow {
  Code code;
  int status;
  std::string_view name;
};
constexpr ErrorRow kErrors[] = {
    {Code::kInvalidArgument, 400, "ValidationError"},
    {Code::kPermissionDenied, 403, "AccessDenied"},
    {Code::kReadOnly, 403, "SiteIsReadOnly"},
    {Code::kNotFound, 404, "NoSuchEntity"},
    {Code::kAlreadyExists, 409, "EntityAlreadyExists"},
    {Code::kFailedPrecondition, 409, "DeleteConflict"},
    {Code::kTooLarge, 409, "LimitExceeded"},
    {Code::kAborted, 409, "ConcurrentModification"},
    {Code::kOutcomeUnknown, 500, "ServiceFailure"},
    {Code::kUnsupported, 501, "NotImplemented"},
};

std::string expand(std::string_view pattern, std::string_view word) {
  std::string out(pattern);
  if (const size_t star = out.find('*'); star != std::string::npos) out.replace(star, 1, word);
  return out;
}

struct Action {
  const ActionRow* row = nullptr;
  Type type = Type::kUser;
};

Action find_action(std::string_view name) {
  for (const ActionRow& row : kActions) {
    for (const Type type : kTypes) {
      if ((row.types & bit_of(type)) != 0 && expand(row.name, names_of(type).element) == name)
        return {&row, type};
    }
  }
  return {};
}

// SDKs send an empty list as its bare name with no value.
void accept_list(const Form& form, const std::string& list, std::set<std::string>& accepted) {
  if (const auto bare = form.find(list); bare != form.end() && bare->second.empty())
    accepted.insert(list);
  const bool of_tags = list == "Tags";
  for (size_t i = 0; form.contains(member_name(list, i, of_tags ? ".Key" : "")); ++i) {
    accepted.insert(member_name(list, i, of_tags ? ".Key" : ""));
    if (of_tags) accepted.insert(member_name(list, i, ".Value"));
  }
}

// Refuses parameters that the action would ignore, such as a PermissionsBoundary.
Result<Form> read_form(const Request& request, const Action& action) {
  Form form;
  for (const auto& [name, value] : request.form) {
    if (!name.starts_with("X-Amz-") && !form.emplace(name, value).second)
      return invalid_input("Give the parameter " + name + " once");
  }
  std::set<std::string> accepted = {"Action", "Version"};
  if (request.action.starts_with("List")) accepted.insert({"Marker", "MaxItems"});
  const std::string_view selector = names_of(action.type).parameter;
  for (const std::string_view word : split(action.row->required, ' ')) {
    if (word.empty()) continue;
    const std::string name = expand(word, selector);
    if (!form.contains(name)) return invalid_input("The parameter " + name + " is missing");
    accepted.insert(name);
  }
  for (const std::string_view word : split(action.row->optional, ' ')) {
    if (word.ends_with("[]")) {
      accept_list(form, std::string(cut(word, '[').first), accepted);
    } else if (!word.empty()) {
      accepted.emplace(word);
    }
  }
  for (const auto& [name, value] : form) {
    if (!accepted.contains(name))
      return invalid_input(fmt::format("{} does not support {} here", request.action, name));
  }
  return form;
}

// From the parameters, so that refused requests are logged with their subject, too.
void note_names(const Request& request, Type type, Answer& out) {
  const std::string_view tenant = tenant_of_name(request.who.name);
  for (const auto& [parameter, whole] : request.form) {
    const std::string_view value = std::string_view(whole).substr(0, kMaxLoggedBytes);
    for (const Type each : kTypes) {
      const TypeNames& names = names_of(each);
      std::string text;
      if (parameter == fmt::format("{}Name", names.element)) {
        text = Subject(each, tenant, value).resource();
      } else if (parameter == names.parameter) {
        text = fmt::format("{}/{}", names.noun, name_in_arn(value, each));
      } else if (parameter == "Url" && each == Type::kProvider) {
        text = Subject(each, tenant, without_scheme(value)).resource();
      } else {
        continue;
      }
      if (each == type) {
        out.resource = std::move(text);
      } else if (out.related.size() < std::size(kTypes)) {
        out.related.push_back(std::move(text));
      }
    }
  }
}

// What the action is about, for policies. For a list that is just "user/" or the like, as at AWS.
std::vector<std::string> target_of(const Call& call, const ActionRow& row) {
  const TypeNames& names = names_of(call.type);
  std::optional<Subject> subject;
  if (row.run == get_key_last_used) {
    // Another tenant's key must look like an unknown one.
    const auto key = call.table->key(call.get("AccessKeyId"));
    if (key && tenant_of_name(key->user->name) == call.tenant())
      subject =
          find_subject(*call.table, call.type, call.tenant(), without_tenant(key->user->name));
  } else if (row.run == create_subject) {
    subject.emplace(call.type, call.tenant(), call.get(fmt::format("{}Name", names.element)));
    if (call.get("Path").starts_with('/')) subject->set(kPathItem, call.get("Path"));
  } else if (row.run == create_provider) {
    subject.emplace(call.type, call.tenant(), without_scheme(call.get("Url")));
  } else if (call.has(names.parameter) || row.also_own) {
    if (auto found = call.subject(); found.ok()) subject = std::move(*found);
  }
  return subject.value_or(Subject(call.type, call.tenant(), "")).spellings();
}

Status run(const Request& request, const Action& action, Answer& out) {
  const auth::Action needed = only_reads(request.action) ? auth::Action("admin:ViewUsers")
                                                         : auth::Action("admin:ManageUsers");
  const store::Call permission{request.deadline, {request.who, needed, {}, request.facts}};
  const Status as_administrator = auth::authorize(permission.access, {});
  const bool only_own = !as_administrator.ok() && action.row->also_own &&
                        auth::authorize(request.who, auth::kManageOwnKeys, {}, request.facts).ok();
  if (!only_own) DRUMLIN_TRY(as_administrator);
  DRUMLIN_ASSIGN(const Form form, read_form(request, action));
  const std::string name(request.action);
  Status done;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    DRUMLIN_ASSIGN(auto table, request.store.ask(store::GetUsers{/*now=*/true}, permission));
    const XmlDocument document(name + "Response", kXmlNamespace);
    Call call{request,
              form,
              permission,
              action.type,
              std::move(table),
              document.root().child(name + "Result"),
              out,
              only_own};
    DRUMLIN_TRY(call.check_denials(target_of(call, *action.row)));
    done = action.row->run(call);
    if (done.is(Code::kAborted)) continue;
    document.root().child("ResponseMetadata").text("RequestId", request.id);
    if (done.ok()) out.text = document.to_string();
    break;
  }
  return done;
}

void set_error(const Status& failed, Answer& out) {
  ErrorRow error{failed.code(), 503, "ServiceUnavailable"};
  for (const ErrorRow& row : kErrors) {
    if (failed.is(row.code)) error = row;
  }
  out.status = error.status;
  if (out.error.empty()) out.error = error.name;
  out.text = failed.message();
  if (failed.is(Code::kOutcomeUnknown))
    out.text.insert(0, "The request may or may not have taken effect: ");
}

}  // namespace

bool only_reads(std::string_view action) {
  return action.starts_with("Get") || action.starts_with("List");
}

Answer answer(const Request& request) {
  const Action action = find_action(request.action);
  if (action.row == nullptr) {
    return {400, "InvalidAction",
            fmt::format("The IAM action {} is not supported. There are users, access keys, groups, "
                        "policies, roles and OpenID providers",
                        request.action)};
  }
  Answer out;
  note_names(request, action.type, out);
  if (const Status done = run(request, action, out); !done.ok()) set_error(done, out);
  return out;
}

}  // namespace drumlin::iam
