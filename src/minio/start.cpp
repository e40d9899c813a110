#include "minio/start.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "minio/variables.h"

namespace drumlin::minio {
namespace {

constexpr std::string_view kAnyAddress = "::";  // of both families
constexpr uint64_t kUsualPort = 9000;
constexpr uint64_t kMaxPort = 65535;

constexpr std::array kFlags = {
    Flag{"--address", "[HOST]:PORT", "as in MinIO: node.listen and ports.s3"},
    Flag{"--console-address", "[HOST]:PORT", "as in MinIO: ports.api"},
    Flag{"--certs-dir", "DIR", "as in MinIO: TLS with its public.crt and private.key"}};

Status wrong_start(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

struct Given {
  std::string source;
  std::string value;
};

struct Address {
  std::string source;
  std::string host;
  uint64_t port = 0;
};

class Translator {
 public:
  explicit Translator(const Invocation& invocation) : invocation_(invocation) {
    for (const auto& [name, value] : invocation.environment) {
      if (name.starts_with("MINIO_")) unused_.emplace(name, value);
    }
  }

  Result<Start> run() {
    DRUMLIN_TRY(translate_keys());
    DRUMLIN_TRY(translate_addresses());
    DRUMLIN_TRY(translate_certificates());
    DRUMLIN_TRY(translate_buckets());
    assign("node.region", take({"MINIO_SITE_REGION", "MINIO_REGION", "MINIO_REGION_NAME"}));
    assign("server.domains", take({"MINIO_DOMAIN"}));
    assign("server.bucket_cors_origins", take({"MINIO_API_CORS_ALLOW_ORIGIN"}));
    if (const auto volumes = take({"MINIO_VOLUMES"})) out_.directory = volumes->value;
    for (const auto& [name, value] : unused_)
      out_.warnings.push_back(name + " is ignored: " + counterpart_of(name));
    return std::move(out_);
  }

 private:
  // The first of these flags and variables that has a value. As in MinIO, an empty one is unset.
  std::optional<Given> take(std::initializer_list<std::string> names) {
    std::optional<Given> found;
    for (const std::string& name : names) {
      const auto flag = invocation_.flags.find(name);
      const auto variable = unused_.extract(name);
      std::string value = variable ? variable.mapped() : "";
      if (flag != invocation_.flags.end()) value = flag->second;
      if (value.empty() || (found && found->value == value)) continue;
      if (found)
        out_.warnings.push_back(name + " is ignored, because " + found->source + " is set");
      if (!found) found = Given{name, std::move(value)};
    }
    return found;
  }

  void assign(std::string setting, const std::optional<Given>& given) {
    if (given) out_.settings.push_back({std::move(setting), given->value, given->source});
  }

  // The file wins if it can be read. A bare name is that of a Docker secret.
  Result<std::optional<Given>> take_secret(const std::string& name, const std::string& older) {
    const auto plain = take({name, older});
    const auto file = take({name + "_FILE", older + "_FILE"});
    if (!file) return plain;
    auto content = invocation_.read_file(file->value);
    if (content.is(Code::kNotFound) && !file->value.starts_with('/'))
      content = invocation_.read_file("/run/secrets/" + file->value);
    if (content.ok())
      return std::optional(Given{file->source, std::string(trim(text_of(*content), " \t\r\n"))});
    const std::string why = file->source + ": " + content.status().message();
    if (!plain) return wrong_start(why);
    out_.warnings.push_back(why + "; using " + plain->source);
    return plain;
  }

  // An incomplete pair is an error only where the keys are used.
  Status translate_keys() {
    DRUMLIN_ASSIGN(const auto user, take_secret("MINIO_ROOT_USER", "MINIO_ACCESS_KEY"));
    DRUMLIN_ASSIGN(const auto password, take_secret("MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"));
    if (!user && !password) return {};
    const Given access = user.value_or(Given{"MINIO_ROOT_USER", ""});
    const Given secret = password.value_or(Given{"MINIO_ROOT_PASSWORD", ""});
    out_.keys = {{"auth.access_key", access.value, access.source},
                 {"auth.secret_key", secret.value, secret.source}};
    return {};
  }

  Result<std::optional<Address>> take_address(std::initializer_list<std::string> names) {
    const auto given = take(names);
    if (!given) return std::optional<Address>();
    // Compose passes on the quotes of `command: [server, --address, '":9000"']`.
    const std::string_view text = trim(given->value, " \"'");
    const size_t colon = text.rfind(':');
    const auto port = parse_unsigned(text.substr(colon + 1));
    if (colon == std::string_view::npos || !port || *port == 0 || *port > kMaxPort) {
      return wrong_start(
          fmt::format("{} wants HOST:PORT or :PORT, not \"{}\"", given->source, text));
    }
    const std::string_view host = trim(text.substr(0, colon), "[]");
    return std::optional(
        Address{given->source, std::string(host.empty() ? kAnyAddress : host), *port});
  }

  Status translate_addresses() {
    DRUMLIN_ASSIGN(const auto s3, take_address({"--address", "MINIO_ADDRESS"}));
    DRUMLIN_ASSIGN(const auto console,
                   take_address({"--console-address", "MINIO_CONSOLE_ADDRESS"}));
    const Address main = s3.value_or(Address{"", std::string(kAnyAddress), kUsualPort});
    const auto is_any = [](const Address& a) {
      return a.host == kAnyAddress || a.host == "0.0.0.0";
    };
    if (console && console->host != main.host && !(is_any(*console) && is_any(main))) {
      const std::string why = "all ports of a node have one address, and that is " + main.host;
      if (!is_any(*console)) {
        return wrong_start(fmt::format("{} names {}, but {}: give --address the same host",
                                       console->source, console->host, why));
      }
      out_.warnings.push_back(console->source + " sets only the port: " + why);
    }
    const uint64_t api = console ? console->port : main.port + 1;
    const uint64_t peer = api == main.port + 2 ? main.port + 3 : main.port + 2;
    if (api == main.port) return wrong_start("S3 and the console need different ports");
    (s3 ? out_.settings : out_.defaults).push_back({"node.listen", main.host, main.source});
    if (s3) out_.settings.push_back({"ports.s3", std::to_string(main.port), main.source});
    if (!s3 && !console) return {};
    out_.settings.push_back({"ports.api", std::to_string(api), console ? console->source : ""});
    out_.settings.push_back({"ports.peer", std::to_string(peer)});
    return {};
  }

  Status translate_certificates() {
    const auto given = take({"--certs-dir"});
    const auto home = invocation_.environment.find("HOME");
    std::vector<std::string> places = {"/root/.minio/certs"};  // where Compose files mount them
    if (home != invocation_.environment.end())
      places.insert(places.begin(), home->second + "/.minio/certs");
    if (given) places = {given->value};
    for (const std::string& place : places) {
      const Status found = invocation_.read_file(place + "/public.crt").status();
      if (found.ok()) {
        auto& into = given ? out_.settings : out_.defaults;
        const std::string source = given ? given->source : "";
        into.push_back({"tls.certificate", place + "/public.crt", source});
        into.push_back({"tls.key", place + "/private.key", source});
        return {};
      }
      if (!given) continue;
      if (!found.is(Code::kNotFound)) return wrong_start("--certs-dir: " + found.message());
      out_.warnings.push_back(place + " has no public.crt, so --certs-dir does not enable TLS");
    }
    return {};
  }

  // "NAME[:ACCESS]", separated by commas, semicolons or spaces.
  Status translate_buckets() {
    auto given = take({"MINIO_DEFAULT_BUCKETS"});
    if (!given) return {};
    std::ranges::replace_if(
        given->value,
        [](char c) { return std::string_view("; \t\r\n").find(c) != std::string_view::npos; }, ',');
    for (const std::string_view item : split(given->value, ',')) {
      if (item.empty()) continue;
      const auto [name, access] = cut(item, ':');
      setup::Bucket& bucket = out_.buckets[std::string(name)];
      bucket.only_if_new = true;
      if (access.empty()) continue;
      bucket.policy = setup::anonymous_policy(std::string(name), lower(access));
      if (bucket.policy) continue;
      return wrong_start(
          fmt::format("{}: in \"{}\", the access must be none, download, upload or public",
                      given->source, item));
    }
    return {};
  }

  const Invocation& invocation_;
  std::map<std::string, std::string> unused_;
  Start out_;
};

}  // namespace

std::span<const Flag> flags() {
  return kFlags;
}

Result<Start> translate(const Invocation& invocation) {
  return Translator(invocation).run();
}

std::vector<Assignment> lasting_defaults() {
  return {{"auth.any_region", "true"},
          {"server.bucket_cors_origins", "*"},
          {"server.listed_milliseconds", "true"}};
}

Status refuse_foreign_data(const std::string& directory, const std::vector<std::string>& entries) {
  if (std::ranges::count(entries, ".minio.sys") == 0) return {};
  return wrong_start(
      directory +
      " holds MinIO's data, which Drumlin cannot read in place; nothing was changed. Keep MinIO "
      "running, start Drumlin on an empty directory, and copy the data with MinIO's keys in "
      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY: drumlin import --from-s3 "
      "http://MINIO_HOST:9000 "
      "--follow (see docs/MOVING.md)");
}

bool begins_with_program_name(std::span<char* const> arguments) {
  return arguments.size() >= 2 && std::string_view(arguments[0]) == "minio" &&
         std::string_view(arguments[1]) == "server";
}

}  // namespace drumlin::minio
