#include "notify/nats/wire.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <vector>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::notify::nats {
namespace {

namespace json = boost::json;
using Kind = Operation::Kind;

constexpr size_t kMaxOperationBytes = 64U << 10U;
constexpr std::string_view kLineEnd = "\r\n";
constexpr int64_t kMessageExceedsMaximum = 10054;

Status not_nats() {
  return {Code::kCorrupt, "the server does not speak the protocol of NATS: check the address"};
}

json::object object_in(std::string_view text) {
  json::error_code error;
  json::value parsed = json::parse(text, error);
  return parsed.is_object() ? std::move(parsed.get_object()) : json::object();
}

// `arguments`: SUBJECT SID [REPLY] [HEADER_BYTES] BYTES. Removes the payload from `rest`.
Result<std::optional<Operation>> take_message(std::string_view arguments, bool has_headers,
                                              std::string_view& rest) {
  std::vector<std::string_view> words = split(arguments, ' ');
  std::erase(words, std::string_view());
  if (words.size() < (has_headers ? 4U : 3U)) return not_nats();
  const auto bytes = parse_unsigned(words.back());
  const auto head = has_headers ? parse_unsigned(words[words.size() - 2]) : uint64_t{0};
  if (!bytes || !head || *head > *bytes || *bytes > kMaxOperationBytes) return not_nats();
  if (rest.size() < *bytes + kLineEnd.size()) return std::optional<Operation>();
  if (!rest.substr(*bytes).starts_with(kLineEnd)) return not_nats();
  Operation out{Kind::kMessage, std::string(rest.substr(*head, *bytes - *head)),
                std::string(words.front()), std::string(rest.substr(0, *head))};
  rest.remove_prefix(*bytes + kLineEnd.size());
  return std::optional(std::move(out));
}

}  // namespace

Result<std::optional<Operation>> take_operation(std::string_view& input) {
  const size_t end = input.find(kLineEnd);
  if (std::min(end, input.size()) > kMaxOperationBytes) return not_nats();
  std::optional<Operation> out;
  if (end == std::string_view::npos) return out;
  const auto [word, arguments] = cut(input.substr(0, end), ' ');
  const std::string verb = lower(word);
  std::string_view rest = input.substr(end + kLineEnd.size());
  if (verb == "msg" || verb == "hmsg") {
    DRUMLIN_ASSIGN(out, take_message(arguments, verb == "hmsg", rest));
  } else {
    for (const auto& [name, kind] : {std::pair("info", Kind::kInfo), std::pair("ping", Kind::kPing),
                                     std::pair("pong", Kind::kPong), std::pair("+ok", Kind::kOk),
                                     std::pair("-err", Kind::kError)}) {
      if (verb == name) out = Operation{kind, std::string(trim(arguments, " '"))};
    }
    if (!out) return not_nats();
  }
  if (out) input = rest;
  return out;
}

Result<ServerInfo> parse_info(std::string_view text) {
  json::object info = object_in(text);
  const int64_t* const max_payload = info["max_payload"].if_int64();
  if (max_payload == nullptr || *max_payload <= 0) return not_nats();
  const auto bytes = static_cast<size_t>(*max_payload);
  ServerInfo out{info["headers"] == true, info["tls_required"] == true,
                 info["tls_available"] == true, bytes, info["ldm"] == true};
  if (const json::array* const urls = info["connect_urls"].if_array()) {
    for (const json::value& url : *urls) {
      auto server = Endpoint::parse(url.is_string() ? std::string_view(url.get_string()) : "");
      if (server.ok()) out.cluster.push_back(std::move(*server));
    }
  }
  return out;
}

std::string connect_line(const std::string& user, const std::string& secret) {
  json::object options{{"verbose", false}, {"pedantic", false},    {"name", "drumlin"},
                       {"protocol", 1},  // the server tells of changes by further INFOs
                       {"headers", true},  {"no_responders", true}};
  if (!user.empty()) options["user"] = user;
  if (!secret.empty()) options[user.empty() ? "auth_token" : "pass"] = secret;
  return fmt::format("CONNECT {}\r\n", json::serialize(options));
}

// The id includes the content: a promoted standby, or a restored cluster, counts its changes on
// from an earlier one, and JetStream drops a message whose id it has seen.
size_t append_publication(std::string& out, std::string_view subject, std::string_view reply,
                          const Message& message) {
  const std::string headers =
      fmt::format("NATS/1.0\r\nNats-Msg-Id: {}-{:x}\r\n\r\n", message.id, xxh3(message.body));
  const size_t bytes = headers.size() + message.body.size();
  fmt::format_to(std::back_inserter(out), "HPUB {} {}{}{} {}\r\n{}{}\r\n", subject, reply,
                 reply.empty() ? "" : " ", headers.size(), bytes, headers, message.body);
  return bytes;
}

Status check_acknowledgement(const Operation& answer) {
  if (answer.headers.starts_with("NATS/1.0 503")) {
    return {Code::kUnavailable,
            "no stream of JetStream takes the subject: create one, or start its servers"};
  }
  json::object fields = object_in(answer.text);
  if (json::object* const error = fields["error"].if_object()) {
    const bool concerns_message = (*error)["err_code"] == kMessageExceedsMaximum;
    return {concerns_message ? Code::kRefused : Code::kUnavailable,
            "JetStream answers " + json::serialize((*error)["description"]).substr(0, 200)};
  }
  if (fields.contains("stream") && fields.contains("seq")) {
    // A replicated stream remembers the id of a message before it stores it, also if it then fails.
    if (fields["seq"] != 0) return {};
    return {Code::kUnavailable,
            "JetStream calls the message a duplicate, but has not stored it: it is sent again "
            "until the stream's duplicate window has passed"};
  }
  return {Code::kUnavailable,
          "a subscriber has answered instead of JetStream: choose a subject "
          "that only a stream takes"};
}

}  // namespace drumlin::notify::nats
