#include "sim/workload/admin/iam_workload.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "auth/sigv4.h"
#include "base/text/uri.h"
#include "http/client.h"
#include "sim/plan/rounds.h"
#include "sim/rigs/requests/message.h"
#include "sim/workload/s3_client.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

// Few names, so that they are taken, freed and used again.
constexpr uint64_t kIamNamesPerType = 3;
constexpr std::string_view kIamProvider = "OpenIDConnectProvider";
constexpr std::string_view kIamInlinePolicy =
    R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:GetObject",)"
    R"("Resource":"arn:aws:s3:::none/*"}})";
constexpr std::string_view kIamTrustPolicy =
    R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole",)"
    R"("Principal":{"AWS":"arn:aws:iam:::root"}}})";

std::string iam_type_of(const std::string& name) {
  return name.substr(0, name.find('-'));
}

// Policies and providers are named by their ARN, except when they are created.
std::string iam_name_parameter(const std::string& name, bool creates) {
  const std::string type = iam_type_of(name);
  if (type == kIamProvider) {
    return creates
               ? "&Url=" + percent_encode("https://issuer.example/" + name)
               : fmt::format("&{}Arn=arn:aws:iam:::oidc-provider/issuer.example/{}", type, name);
  }
  if (type == "Policy" && !creates) return "&PolicyArn=arn:aws:iam:::policy/" + name;
  return fmt::format("&{}Name={}", type, name);
}

std::string iam_tag_parameters(const std::string& tag) {
  return fmt::format("&Tags.member.1.Key={0}&Tags.member.1.Value={0}", tag);
}

// Outcome::kDone stands for any definite answer.
S3Answer ask_iam(Runtime& runtime, Cluster& cluster, uint32_t number, const std::string& form) {
  const Endpoint node = cluster.s3(number);
  http::ClientLimits limits;
  limits.connect_timeout = 1s;
  http::Client client(runtime, node, limits);
  const Instant asked = runtime.clock().now();
  const http::RequestHead head = requests::signed_iam_request(
      node.to_string(), form, {std::string(kAccessKey), std::string(kSecretKey)},
      runtime.clock().wall());
  const auto response = client.request(head, form, asked + S3Client::kPatience, 1 << 20);
  S3Answer answer;
  if (response.is(Code::kUnavailable)) answer.outcome = Outcome::kNotDone;
  if (!response.ok()) return answer;
  answer.status = response->head.status;
  answer.body = response->body;
  check_served(cluster, asked, answer.status, form, answer.body);
  const bool skewed =
      answer.status == 403 && clock_error(cluster) + S3Client::kPatience >= auth::kMaxClockSkew;
  if (answer.status != 500)
    answer.outcome = answer.status > 500 || skewed ? Outcome::kNotDone : Outcome::kDone;
  return answer;
}

}  // namespace

void IamWorkload::spawn(void (IamWorkload::*body)()) {
  if (round_kind(plan_) != RoundKind::kIam) return;
  ++busy_;
  runtime_ = &world_.client_runtime("iam");
  runtime_->spawn("iam", [this, body] {
    (this->*body)();
    --busy_;
  });
}

void IamWorkload::start() {
  spawn(&IamWorkload::work);
}

void IamWorkload::read_back() {
  // A salvage may lose rows of the catalogue.
  if (plan_.damaged_bits == 0) spawn(&IamWorkload::compare_all);
}

void IamWorkload::work() {
  constexpr std::array kTypes = {
      "User", "User", "User", "Group", "Group", "Role", "Policy", "Policy", kIamProvider.data()};
  const uint32_t steps = round_steps(plan_);
  const Duration pause = std::chrono::milliseconds(plan_.duration_ms / steps);
  for (uint32_t i = 0; i < steps && !stopped_; ++i) {
    change(draw_name(rng_.pick(kTypes)));
    (void)runtime_->sleep_for(rng_.duration_between(Duration(0), pause));
  }
}

void IamWorkload::compare_all() {
  for (const auto& [name, subject] : subjects_)
    compare(name);
}

std::string IamWorkload::draw_name(std::string_view type) {
  return fmt::format("{}-{}-{}", type, round_, rng_.below(kIamNamesPerType));
}

IamWorkload::Names IamWorkload::members_of(const std::string& group) const {
  Names members;
  for (const auto& [name, subject] : subjects_) {
    if (subject.groups.contains(group) || subject.attached.contains(group)) members.insert(name);
  }
  return members;
}

void IamWorkload::change(const std::string& name) {
  const uint64_t roll = rng_.below(14);
  const std::string type = iam_type_of(name);
  // Only a rename gives the first name, so that renames often find a free one.
  const bool creates = !subjects_.contains(name) && !name.ends_with("-0");
  if (roll == 0 || (creates && rng_.chance(5, 6))) return create(name);
  if (type == "Policy") return roll < 7 ? remove(name) : toggle_version(name);
  if (type == kIamProvider) return roll < 7 ? remove(name) : toggle_item(name);
  if (roll >= 12) return toggle_attachment(name);
  if (roll < 5 && type != "Role") return rename(name);
  if (roll < 7) return remove(name);
  if (roll < 10 && type != "Role") return toggle_membership(name);
  if (roll < 11 && type != "Group") return toggle_tag(name);
  toggle_item(name);
}

void IamWorkload::create(const std::string& name) {
  const std::string type = iam_type_of(name);
  Subject subject;
  std::string parameters;
  if (type != "Group" && type != kIamProvider && rng_.chance(2, 3))
    parameters = iam_tag_parameters(*subject.tags.insert("first").first);
  if (type == "Role") parameters += "&AssumeRolePolicyDocument=" + percent_encode(kIamTrustPolicy);
  if (type == "Policy") parameters += "&PolicyDocument=" + percent_encode(kIamInlinePolicy);
  if (!call(name, "Create*", parameters, subjects_.contains(name) ? 409 : 200)) return;
  subjects_[name] = subject;
  // Nothing of an earlier subject with this name may be left.
  if (rng_.chance(1, 3)) compare(name);
}

void IamWorkload::remove(const std::string& name) {
  const auto found = subjects_.find(name);
  const bool in_use = found != subjects_.end() && iam_type_of(name) != kIamProvider &&
                      !(found->second.items.empty() && found->second.groups.empty() &&
                        found->second.attached.empty() && members_of(name).empty());
  if (call(name, "Delete*", "", in_use ? 409 : 200)) subjects_.erase(name);
}

void IamWorkload::rename(const std::string& name) {
  const std::string type = iam_type_of(name);
  const std::string to = draw_name(type);
  if (to == name) return;
  const std::string parameters = fmt::format("&New{}Name={}", type, to);
  if (!call(name, "Update*", parameters, subjects_.contains(to) ? 409 : 200)) return;
  subjects_[to] = std::move(subjects_.extract(name).mapped());
  for (const std::string& member : members_of(name)) {
    subjects_[member].groups.erase(name);
    subjects_[member].groups.insert(to);
  }
  compare(to);
}

void IamWorkload::toggle_item(const std::string& name) {
  const bool removes = subjects_.contains(name) && !subjects_[name].items.empty();
  const std::string document = removes ? "" : "&PolicyDocument=" + percent_encode(kIamInlinePolicy);
  const auto done =
      iam_type_of(name) == kIamProvider
          ? call(name, removes ? "RemoveClientIDFrom*" : "AddClientIDTo*", "&ClientID=own", 200)
          : call(name, removes ? "Delete*Policy" : "Put*Policy", "&PolicyName=own" + document, 200);
  if (done) subjects_[name].items = removes ? Names() : Names{"own"};
}

// Adds a default version, or deletes the one before.
void IamWorkload::toggle_version(const std::string& name) {
  if (subjects_.contains(name) && !subjects_[name].items.empty()) {
    if (call(name, "Delete*Version", "&VersionId=" + *subjects_[name].items.begin(), 200))
      subjects_[name].items.clear();
    return;
  }
  const std::string parameters =
      "&SetAsDefault=true&PolicyDocument=" + percent_encode(kIamInlinePolicy);
  if (!call(name, "Create*Version", parameters, 200)) return;
  Subject& policy = subjects_[name];
  policy.items.insert(fmt::format("v{}", policy.version++));
  compare(name);
}

void IamWorkload::toggle_attachment(const std::string& name) {
  const std::string policy = draw_name("Policy");
  const bool detaches = subjects_.contains(name) && subjects_[name].attached.contains(policy);
  if (!call(name, detaches ? "Detach*Policy" : "Attach*Policy", iam_name_parameter(policy, false),
            subjects_.contains(policy) ? 200 : 404)) {
    return;
  }
  Names& attached = subjects_[name].attached;
  if (attached.erase(policy) == 0) attached.insert(policy);
}

void IamWorkload::toggle_tag(const std::string& name) {
  const std::string tag = rng_.chance(1, 2) ? "first" : "second";
  if (subjects_.contains(name) && subjects_[name].tags.contains(tag)) {
    if (call(name, "Untag*", "&TagKeys.member.1=" + tag, 200)) subjects_[name].tags.erase(tag);
  } else if (call(name, "Tag*", iam_tag_parameters(tag), 200)) {
    subjects_[name].tags.insert(tag);
  }
}

void IamWorkload::toggle_membership(const std::string& name) {
  const bool is_user = iam_type_of(name) == "User";
  const std::string user = is_user ? name : draw_name("User");
  const std::string group = is_user ? draw_name("Group") : name;
  const bool leaves = members_of(group).contains(user);
  if (!call(user, leaves ? "Remove*FromGroup" : "Add*ToGroup", "&GroupName=" + group,
            subjects_.contains(group) ? 200 : 404)) {
    return;
  }
  Names& groups = subjects_[user].groups;
  if (groups.erase(group) == 0) groups.insert(group);
}

void IamWorkload::compare(const std::string& name) {
  const Subject& subject = subjects_.at(name);
  const std::string type = iam_type_of(name);
  if (type == kIamProvider) return compare_list(name, "Get*", "member", subject.items);
  if (type == "Policy") {
    Names versions = subject.items;
    versions.insert(fmt::format("v{}", subject.version));
    compare_list(name, "List*Versions", "VersionId", versions);
    return compare_list(name, "List*Tags", "Value", subject.tags);
  }
  compare_list(name, "List*Policies", "member", subject.items);
  compare_list(name, "ListAttached*Policies", "PolicyName", subject.attached);
  if (type == "Group") return compare_list(name, "Get*", "UserName", members_of(name));
  compare_list(name, "List*Tags", "Value", subject.tags);
  if (type == "User") compare_list(name, "ListGroupsFor*", "GroupName", subject.groups);
}

void IamWorkload::compare_list(const std::string& name, std::string_view action,
                               std::string_view element, const Names& expected) {
  const auto body = call(name, action, "", 200);
  if (!body) return;
  const std::vector<std::string> listed = xml_elements(*body, element);
  if (listed == std::vector(expected.begin(), expected.end())) return;
  cluster_.verdict().safety("iam", fmt::format("{} of {} must list [{}], but: {}", action, name,
                                               fmt::join(expected, " "), *body));
}

std::optional<std::string> IamWorkload::call(const std::string& name, std::string_view action,
                                             const std::string& parameters, int status) {
  const std::string type = iam_type_of(name);
  const std::string form = fmt::format("Action={}&Version=2010-05-08{}{}",
                                       std::string(action).replace(action.find('*'), 1, type),
                                       iam_name_parameter(name, action == "Create*"), parameters);
  if (!subjects_.contains(name) && action != "Create*") status = 404;
  const auto node = static_cast<uint32_t>(rng_.between(1, plan_.nodes));
  S3Answer answer = ask_iam(*runtime_, cluster_, node, form);
  const bool reads = action.starts_with("List") || action.starts_with("Get");
  if (answer.outcome == Outcome::kUnknown && !reads) {
    ++round_;
    subjects_.clear();
  }
  if (answer.outcome != Outcome::kDone) return std::nullopt;
  cluster_.verdict().evaluated("iam");
  if (answer.status != status) {
    cluster_.verdict().safety("iam", fmt::format("{} was answered with {} instead of {}: {}", form,
                                                 answer.status, status, answer.body));
    return std::nullopt;
  }
  if (status != 200) return std::nullopt;
  return std::move(answer.body);
}

}  // namespace drumlin::sim
