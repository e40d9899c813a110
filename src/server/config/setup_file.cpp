#include "server/config/setup_file.h"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <sstream>

#include "auth/policy/policy.h"
#include "auth/policy/user_policy.h"
#include "base/text/text.h"
#include "base/text/utc.h"
#include "host/host.h"
#include "server/config/config_file.h"
#include "server/config/numbers.h"
#include "server/config/suggestions.h"
#include "server/config/toml_text.h"
#include "shard/features.h"
#include "shard/users/types.h"
#include "xml/element.h"

namespace drumlin::server {
namespace {

// A bucket's settings that are written with the elements of S3's document.
struct DocumentKind {
  std::string_view field;
  std::string_view subresource;
  std::string_view root;
};
constexpr std::array kDocumentKinds = {
    DocumentKind{"cors", "cors", "CORSConfiguration"},
    DocumentKind{"encryption", "encryption", "ServerSideEncryptionConfiguration"},
    DocumentKind{"lifecycle", "lifecycle", "LifecycleConfiguration"},
    DocumentKind{"notification", "notification", "NotificationConfiguration"},
    DocumentKind{"ownership", "ownershipControls", "OwnershipControls"},
    DocumentKind{"public_access_block", "publicAccessBlock", "PublicAccessBlockConfiguration"},
    DocumentKind{"replication", "replication", "ReplicationConfiguration"},
    DocumentKind{"website", "website", "WebsiteConfiguration"}};

class SetupReader {
 public:
  explicit SetupReader(std::string path) : path_(std::move(path)) {}

  Status read(const toml::table& root, setup::Declaration& out) {
    DRUMLIN_TRY(
        only(root, {"buckets", "groups", "namespaces", "policies", "remotes", "tenants", "users"}));
    DRUMLIN_TRY(each(root, "tenants", out.tenants, &SetupReader::holder));
    DRUMLIN_TRY(each(root, "policies", out.policies, &SetupReader::user_policy));
    DRUMLIN_TRY(each(root, "groups", out.groups, &SetupReader::group));
    DRUMLIN_TRY(each(root, "users", out.users, &SetupReader::user));
    DRUMLIN_TRY(each(root, "remotes", out.remotes, &SetupReader::remote));
    DRUMLIN_TRY(each(root, "buckets", out.buckets, &SetupReader::bucket));
    return each(root, "namespaces", out.namespaces, &SetupReader::holder);
  }

 private:
  template <typename T>
  using Maybe = Result<std::optional<T>>;

  Status wrong(const toml::node& at, std::string_view what) const {
    return bad_input(fmt::format("{}:{}: {}", path_, at.source().begin.line, what));
  }

  Status only(const toml::table& table, const std::vector<std::string>& known) const {
    for (const auto& [key, value] : table) {
      if (std::ranges::count(known, key.str()) > 0) continue;
      const std::string near = nearest(key.str(), known);
      // The usual cause is [buckets.www.example.com].
      const bool dotted = near.empty() && value.is_table();
      return wrong(value, fmt::format("unknown field \"{}\"{} (known: {}){}", key.str(),
                                      did_you_mean(near), fmt::join(known, ", "),
                                      dotted ? ". Put a name with dots in quotes" : ""));
    }
    return {};
  }

  template <typename T>
  Status each(const toml::table& root, std::string_view kind, std::map<std::string, T>& out,
              Result<T> (SetupReader::*read_one)(const std::string&, const toml::table&) const) {
    const toml::node* const all = root.get(kind);
    if (all == nullptr) return {};
    const std::string form = fmt::format("write each as a table: [{}.NAME]", kind);
    if (!all->is_table()) return wrong(*all, form);
    for (const auto& [key, value] : *all->as_table()) {
      if (!value.is_table()) return wrong(value, form);
      const std::string name(key.str());
      DRUMLIN_ASSIGN(T one, (this->*read_one)(name, *value.as_table()));
      if (!out.emplace(name, std::move(one)).second)
        return wrong(value, fmt::format("{}.{} is declared in another file too", kind, name));
    }
    return {};
  }

  template <typename T>
  Maybe<T> scalar(const toml::table& table, std::string_view name, std::string_view type) const {
    const toml::node* const value = table.get(name);
    if (value == nullptr) return std::optional<T>();
    if (value->is<T>()) return value->value<T>();
    return wrong(*value, fmt::format("{} must be {}", name, type));
  }
  Maybe<bool> flag(const toml::table& table, std::string_view name) const {
    return scalar<bool>(table, name, "true or false");
  }
  Maybe<std::string> text(const toml::table& table, std::string_view name) const {
    return scalar<std::string>(table, name, "a text in quotes");
  }

  // The field `name`, or the file that NAME_file names, or the variable that NAME_env names.
  Maybe<std::string> sourced_text(const toml::table& table, const std::string& name) const {
    DRUMLIN_ASSIGN(auto out, text(table, name));
    DRUMLIN_ASSIGN(const auto file, text(table, name + "_file"));
    DRUMLIN_ASSIGN(const auto variable, text(table, name + "_env"));
    if ((out && (file || variable)) || (file && variable))
      return wrong(table, fmt::format("give {} in only one way", name));
    if (file) {
      const std::string directory = path_.substr(0, path_.rfind('/') + 1);
      const auto content = host::read_file(file->starts_with('/') ? *file : directory + *file);
      if (!content.ok()) return wrong(*table.get(name + "_file"), content.status().message());
      out = std::string(trim(text_of(*content), " \t\r\n"));
    } else if (variable) {
      out = host::environment()[*variable];
    }
    if ((file || variable) && out->empty())
      return wrong(table, fmt::format("{}: {} is empty", name, file ? *file : "$" + *variable));
    return out;
  }

  Maybe<setup::Names> names(const toml::table& table, std::string_view name) const {
    const toml::node* const value = table.get(name);
    if (value == nullptr) return std::optional<setup::Names>();
    const Status malformed = wrong(*value, fmt::format("{} must be a list of names", name));
    if (!value->is_array()) return malformed;
    setup::Names out;
    for (const toml::node& item : *value->as_array()) {
      if (!item.is_string()) return malformed;
      out.insert(item.as_string()->get());
    }
    return std::optional(std::move(out));
  }

  Maybe<const toml::table*> table_in(const toml::table& table, std::string_view name) const {
    const toml::node* const value = table.get(name);
    if (value == nullptr) return std::optional<const toml::table*>();
    if (!value->is_table()) return wrong(*value, fmt::format("{} must be a table", name));
    return std::optional(value->as_table());
  }

  Maybe<setup::Quota> quota(const toml::table& table) const {
    DRUMLIN_ASSIGN(const auto limits, table_in(table, "quota"));
    if (!limits) return std::optional<setup::Quota>();
    DRUMLIN_TRY(only(**limits, {"bytes", "objects", "requests_per_s", "bytes_per_s"}));
    setup::Quota out;
    for (const auto& [key, value] : **limits) {
      const auto number = parse_bytes(scalar_text(value).value_or(""));
      if (!number) return wrong(value, "a limit is a number, or a size such as \"10GiB\"");
      out[std::string(key.str())] = *number;
    }
    return std::optional(std::move(out));
  }

  static std::optional<std::string> scalar_text(const toml::node& value) {
    if (value.is_string()) return value.as_string()->get();
    if (value.is_integer()) return std::to_string(value.as_integer()->get());
    if (value.is_boolean()) return value.as_boolean()->get() ? "true" : "false";
    return std::nullopt;
  }

  // A table is an element with children, and a list repeats its element.
  Result<std::string> to_xml(std::string_view name, const toml::node& value) const {
    if (const auto leaf = scalar_text(value)) return xml_text(name, *leaf);
    std::string inner;
    if (const toml::array* const items = value.as_array()) {
      for (const toml::node& item : *items) {
        DRUMLIN_ASSIGN(const std::string element, to_xml(name, item));
        inner += element;
      }
      return inner;
    }
    if (!value.is_table()) return wrong(value, fmt::format("put the value of {} in quotes", name));
    for (const auto& [key, child] : *value.as_table()) {
      DRUMLIN_ASSIGN(const std::string element, to_xml(key.str(), child));
      inner += element;
    }
    return xml_element(name, inner);
  }

  Result<setup::QuotaHolder> holder(const std::string& /*name*/, const toml::table& table) const {
    DRUMLIN_TRY(only(table, {"quota"}));
    DRUMLIN_ASSIGN(auto limits, quota(table));
    return setup::QuotaHolder{std::move(limits)};
  }

  Result<setup::Policy> checked_policy(const toml::node& at, const std::string& what,
                                       std::string text) const {
    std::string detail;
    const auto parsed = auth::UserPolicy::parse_new(text, &detail);
    if (parsed.ok()) return setup::Policy{std::move(text)};
    return wrong(at, fmt::format("{}: {} {}", what, parsed.status().message(), detail));
  }

  Result<setup::Policy> user_policy(const std::string& name, const toml::table& table) const {
    DRUMLIN_TRY(only(table, {"document", "document_file"}));
    DRUMLIN_ASSIGN(auto document, sourced_text(table, "document"));
    if (!document) return wrong(table, "a policy needs document or document_file");
    return checked_policy(table, "policy " + name, std::move(*document));
  }

  Result<setup::Group> group(const std::string& /*name*/, const toml::table& table) const {
    DRUMLIN_TRY(only(table, {"enabled", "policies"}));
    DRUMLIN_ASSIGN(auto policies, names(table, "policies"));
    DRUMLIN_ASSIGN(const auto enabled, flag(table, "enabled"));
    return setup::Group{std::move(policies), enabled};
  }

  // No duration, because it would begin anew at each start.
  Maybe<WallTime> expiry(const toml::table& table) const {
    const toml::node* const value = table.get("expires");
    if (value == nullptr) return std::optional<WallTime>();
    std::ostringstream written;
    if (value->is_date()) written << value->as_date()->get();
    if (value->is_date_time()) written << value->as_date_time()->get();
    const std::string given = value->value_or(written.str());
    if (given == "never") return std::optional(WallTime());
    auto time = parse_rfc3339(given);
    if (!time) time = parse_rfc3339(given + "T00:00:00Z");
    if (time && *time != WallTime()) return time;
    return wrong(*value,
                 "expires is a date such as 2030-01-31, a time with its zone such as "
                 "2030-01-31T12:00:00Z, or \"never\"");
  }

  Status read_key_details(const toml::table& table, setup::Key& out) const {
    DRUMLIN_ASSIGN(out.enabled, flag(table, "enabled"));
    DRUMLIN_ASSIGN(out.name, text(table, "name"));
    DRUMLIN_ASSIGN(out.description, text(table, "description"));
    DRUMLIN_ASSIGN(out.expires, expiry(table));
    DRUMLIN_ASSIGN(auto policy, sourced_text(table, "policy"));
    if (!policy) return {};
    out.policy.emplace();
    if (*policy == "none") return {};
    DRUMLIN_ASSIGN(out.policy, checked_policy(table, "the key's policy", std::move(*policy)));
    return {};
  }

  Status add_key(const toml::node& key, setup::Keys& keys) const {
    const Status incomplete = wrong(key, "a key is { access_key = ..., secret_key = ... }");
    if (!key.is_table()) return incomplete;
    const toml::table& table = *key.as_table();
    DRUMLIN_TRY(only(table, {"access_key", "access_key_file", "access_key_env", "secret_key",
                             "secret_key_file", "secret_key_env", "description", "enabled",
                             "expires", "name", "policy", "policy_file"}));
    DRUMLIN_ASSIGN(const auto access, sourced_text(table, "access_key"));
    DRUMLIN_ASSIGN(const auto secret, sourced_text(table, "secret_key"));
    if (!access || !secret) return incomplete;
    if (!shard::valid_secret(*secret, shard::kNewestLevel) ||
        !shard::valid_access_key(*access, shard::kNewestLevel)) {
      return wrong(key, shard::describe_valid_keys(shard::kNewestLevel));
    }
    setup::Key declared{*secret};
    DRUMLIN_TRY(read_key_details(table, declared));
    const bool is_new = keys.emplace(*access, std::move(declared)).second;
    return is_new ? Status() : wrong(key, "the key is given twice");
  }

  Result<setup::User> user(const std::string& /*name*/, const toml::table& table) const {
    DRUMLIN_TRY(only(table, {"enabled", "groups", "keys", "policies", "quota"}));
    setup::User out;
    DRUMLIN_ASSIGN(out.enabled, flag(table, "enabled"));
    DRUMLIN_ASSIGN(out.policies, names(table, "policies"));
    DRUMLIN_ASSIGN(out.groups, names(table, "groups"));
    DRUMLIN_ASSIGN(out.quota, quota(table));
    const toml::node* const keys = table.get("keys");
    if (keys == nullptr) return out;
    if (!keys->is_array()) return wrong(*keys, "keys must be a list");
    out.keys.emplace();
    for (const toml::node& key : *keys->as_array())
      DRUMLIN_TRY(add_key(key, *out.keys));
    return out;
  }

  // The node checks the values.
  Result<std::string> remote(const std::string& /*name*/, const toml::table& table) const {
    DRUMLIN_TRY(only(table, {"kind",
                             "urls",
                             "user",
                             "user_env",
                             "user_file",
                             "secret",
                             "secret_env",
                             "secret_file",
                             "tenants",
                             "bucket",
                             "prefix",
                             "region",
                             "bytes_per_s",
                             "storage_class",
                             "restore_required",
                             "topic",
                             "sasl",
                             "plain",
                             "role",
                             "no_tags",
                             "session_token",
                             "session_token_env",
                             "session_token_file"}));
    if (!table.contains("kind") || !table.contains("urls"))
      return wrong(table, "a remote needs kind and urls");
    boost::json::object out;
    for (const char* const name : {"kind", "user", "secret", "bucket", "prefix", "region",
                                   "storage_class", "topic", "sasl", "role", "session_token"}) {
      DRUMLIN_ASSIGN(const auto value, sourced_text(table, name));
      if (value) out[name] = *value;
    }
    for (const char* const name : {"urls", "tenants"}) {
      DRUMLIN_ASSIGN(const auto list, names(table, name));
      if (list) out[name] = boost::json::value_from(*list);
    }
    for (const char* const name : {"restore_required", "plain", "no_tags"}) {
      DRUMLIN_ASSIGN(const auto value, flag(table, name));
      if (value) out[name] = *value;
    }
    if (const toml::node* const rate = table.get("bytes_per_s")) {
      const auto bytes = parse_rate(scalar_text(*rate).value_or(""));
      if (!bytes) return wrong(*rate, "bytes_per_s is a number, or a size such as \"50MiB\"");
      out["bytes_per_s"] = *bytes;
    }
    return boost::json::serialize(out);
  }

  Maybe<std::string> bucket_policy(const std::string& name, const toml::table& table) const {
    DRUMLIN_ASSIGN(auto policy, sourced_text(table, "policy"));
    DRUMLIN_ASSIGN(const auto anonymous, text(table, "anonymous"));
    if (anonymous) {
      if (policy) return wrong(table, "give anonymous or policy, because both are the policy");
      policy = setup::anonymous_policy(name, lower(*anonymous));
      if (!policy)
        return wrong(*table.get("anonymous"), "anonymous is none, download, upload or public");
    }
    if (!policy || policy->empty()) return policy;
    std::string detail;
    const auto parsed = auth::BucketPolicy::parse_new(*policy, name, &detail);
    if (parsed.ok()) return policy;
    return wrong(table,
                 fmt::format("policy of {}: {} {}", name, parsed.status().message(), detail));
  }

  Status read_versioning(const toml::table& table, setup::Bucket& out) const {
    DRUMLIN_ASSIGN(auto versioning, flag(table, "versioning"));
    DRUMLIN_ASSIGN(const auto lock, flag(table, "object_lock"));
    DRUMLIN_ASSIGN(const auto retention, table_in(table, "retention"));
    out.object_lock = lock.value_or(retention.has_value());
    if (lock && !*lock) return wrong(table, "object lock cannot be turned off: remove object_lock");
    if (out.object_lock) {
      if (!versioning.value_or(true)) return wrong(table, "object lock needs versioning");
      versioning = true;
      std::string content = xml_text("ObjectLockEnabled", "Enabled");
      out.keeps_retention = !retention;
      if (retention && !(*retention)->empty()) {
        DRUMLIN_ASSIGN(const std::string rule, to_xml("DefaultRetention", **retention));
        content += xml_element("Rule", rule);
      }
      out.documents["object-lock"] = xml_element("ObjectLockConfiguration", content);
    }
    if (!versioning) return {};
    out.documents["versioning"] = xml_element(
        "VersioningConfiguration", xml_text("Status", *versioning ? "Enabled" : "Suspended"));
    return {};
  }

  Status read_tags(const toml::table& table, setup::Bucket& out) const {
    DRUMLIN_ASSIGN(const auto tags, table_in(table, "tags"));
    if (!tags) return {};
    std::string set;
    for (const auto& [key, value] : **tags) {
      const auto leaf = scalar_text(value);
      if (!leaf) return wrong(value, "the value of a tag must be a text");
      set += xml_element("Tag", xml_text("Key", key.str()) + xml_text("Value", *leaf));
    }
    out.documents["tagging"] =
        set.empty() ? "" : xml_element("Tagging", xml_element("TagSet", set));
    return {};
  }

  Result<setup::Bucket> bucket(const std::string& name, const toml::table& table) const {
    std::vector<std::string> known = {"anonymous", "object_lock", "policy", "policy_file",
                                      "quota",     "retention",   "tags",   "versioning"};
    setup::Bucket out;
    for (const DocumentKind& kind : kDocumentKinds) {
      known.emplace_back(kind.field);
      DRUMLIN_ASSIGN(const auto content, table_in(table, kind.field));
      if (!content) continue;
      DRUMLIN_ASSIGN(const std::string document, to_xml(kind.root, **content));
      // S3 removes notifications by an empty document, and the others by DELETE.
      const bool removes = (*content)->empty() && kind.field != "notification";
      out.documents[std::string(kind.subresource)] = removes ? "" : document;
    }
    DRUMLIN_TRY(only(table, known));
    DRUMLIN_TRY(read_versioning(table, out));
    DRUMLIN_TRY(read_tags(table, out));
    DRUMLIN_ASSIGN(out.policy, bucket_policy(name, table));
    DRUMLIN_ASSIGN(out.quota, quota(table));
    return out;
  }

  const std::string path_;
};

}  // namespace

Status read_setup_file(const std::string& path, setup::Declaration& out) {
  const auto content = host::read_file(path);
  if (!content.ok()) return bad_input(content.status().message());
  DRUMLIN_ASSIGN(toml::table root, parse_toml(text_of(*content), path));
  toml::table* const section = root["setup"].as_table();
  if (section == nullptr) return SetupReader(path).read(root, out);
  section->erase("file");  // the setting setup.file
  return SetupReader(path).read(*section, out);
}

}  // namespace drumlin::server
