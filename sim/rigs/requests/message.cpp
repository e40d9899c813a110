#include "sim/rigs/requests/message.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include "auth/basic.h"
#include "auth/sigv4.h"
#include "base/hash/digest.h"

namespace drumlin::sim::requests {
namespace {

constexpr std::string_view kHost = "drumlin.test";
constexpr std::string_view kRegion = "us-east-1";

// Elements of XML and members of JSON whose values depend on the entries' indexes, or on chance.
constexpr std::array<std::string_view, 5> kVersionFields = {
    "VersionId", "DeleteMarkerVersionId", "NextVersionIdMarker", "version", "created"};
constexpr std::array<std::string_view, 10> kVaryingFields = {
    "RequestId", "UserId", "owner_id", "GroupId", "ID",
    "id",        "digest", "message",  "Message", "next"};
constexpr std::array<std::string_view, 9> kStableHeaders = {"Content-Type",
                                                            "x-amz-meta-m",
                                                            "x-amz-tagging-count",
                                                            "x-amz-delete-marker",
                                                            "x-amz-object-lock-mode",
                                                            "x-amz-object-lock-legal-hold",
                                                            "x-amz-server-side-encryption",
                                                            "x-amz-checksum-crc32",
                                                            "x-amz-storage-class"};

bool is_among(std::span<const std::string_view> names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

// The dates that requests name themselves are in the next century.
bool is_recent_date(std::string_view value) {
  if (value.starts_with('"')) value.remove_prefix(1);
  return value.starts_with("20") && value.size() > 10 && value[10] == 'T' && value.ends_with('Z');
}

struct Field {
  std::string_view name;
  size_t value = 0;  // offsets in the document
  size_t end = 0;
};

// The first element or member whose opening ends at or after `from`.
std::optional<Field> next_field(std::string_view text, size_t from) {
  const bool is_xml = text.starts_with('<');
  const size_t mark = is_xml ? text.find('>', from) : text.find("\":", from);
  if (mark == std::string_view::npos || mark == 0) return std::nullopt;
  const size_t name = text.rfind(is_xml ? '<' : '"', mark - 1) + 1;
  Field out{text.substr(name, mark - name), mark + (is_xml ? 1 : 2)};
  out.end = out.value;
  if (is_xml) {
    out.end = text.find('<', out.value);
  } else if (text.substr(out.value).starts_with('"')) {
    do
      out.end = text.find('"', out.end + 1);
    while (out.end != std::string_view::npos && text[out.end - 1] == '\\');
  } else {
    out.end = text.find_first_of(",]}{[", out.value);
  }
  out.end = std::min(out.end, text.size());
  return out;
}

std::string without_varying(std::string_view text, std::vector<std::string>* versions) {
  std::string out;
  size_t copied = 0;
  for (auto field = next_field(text, 0); field; field = next_field(text, field->end)) {
    const std::string_view value = text.substr(field->value, field->end - field->value);
    const bool is_version = is_among(kVersionFields, field->name);
    if (is_version && versions != nullptr && field->name != "created")
      versions->emplace_back(value);
    const bool varies =
        is_version || is_among(kVaryingFields, field->name) || is_recent_date(value);
    if (!varies || value == "null") continue;
    out.append(text.substr(copied, field->value - copied)) += '#';
    copied = field->end;
  }
  return out.append(text.substr(copied));
}

void sign_for_s3(http::RequestHead& head, std::string_view body, const auth::Credentials& keys,
                 WallTime now) {
  if (!body.empty()) head.headers.set("Content-MD5", base64_encode(as_view(md5(body))));
  std::vector<auth::HeaderView> views;
  for (const http::Header& header : head.headers)
    views.push_back({header.name, header.value});
  const auth::Signed made =
      auth::sign({head.method, head.target, views}, keys, kRegion, now, auth::kUnsignedPayloadText);
  head.headers.set("x-amz-date", made.amz_date);
  head.headers.set("x-amz-content-sha256", made.content_sha256);
  head.headers.set("Authorization", made.authorization);
}

}  // namespace

std::string_view between(std::string_view text, std::string_view opening,
                         std::string_view closing) {
  const size_t at = text.find(opening);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + opening.size());
  return text.substr(0, text.find(closing));
}

Request Request::parse(std::string_view text) {
  constexpr std::string_view kBeforeBody = " -- ";
  Request out;
  std::string_view rest = text.substr(0, text.find(kBeforeBody));
  if (rest.size() < text.size()) out.body = text.substr(rest.size() + kBeforeBody.size());
  const auto next_word = [&] {
    const std::string_view word = rest.substr(0, rest.find(' '));
    if (word.empty()) throw std::invalid_argument("not a request: " + std::string(text));
    rest.remove_prefix(std::min(rest.size(), word.size() + 1));
    return word;
  };
  out.method = next_word();
  out.target = next_word();
  while (!rest.empty()) {
    const std::string_view header = next_word();
    const size_t colon = header.find(':');
    if (colon == std::string_view::npos)
      throw std::invalid_argument("not a header: " + std::string(header));
    out.headers.append(header.substr(0, colon), header.substr(colon + 1));
  }
  return out;
}

std::string Request::on_the_wire(const auth::Credentials& root, WallTime now) const {
  const auto user = headers.find("As");
  const auth::Credentials keys =
      user ? auth::Credentials{std::string(*user), "the-first-secret"} : root;
  http::RequestHead head;
  head.method = method;
  head.target = target;
  head.headers = headers;
  head.headers.set("Host", kHost);
  std::string content = body;
  if (method == "IAM") {
    content = "Version=2010-05-08&Action=" + target;
    head = signed_iam_request(kHost, content, keys, now);
  } else if (is_for_api()) {
    head.headers.set("Authorization", auth::make_basic(keys));
  } else {
    sign_for_s3(head, body, keys, now);
  }
  std::string out = fmt::format("{} {} HTTP/1.1\r\n", head.method, head.target);
  http::append_headers(out, head.headers);
  http::append_header(out, "Content-Length", content.size());
  return out + "\r\n" + content;
}

std::string Answer::essence(std::vector<std::string>* versions) const {
  std::string out = std::to_string(status);
  // Which of the two is missing is read in a step of its own.
  if (between(body, "<Code>", "<") == "NoSuchVersion") return out + " NoSuchKey";
  if (status >= 300) {
    return fmt::format("{} {}{}", out, between(body, "<Code>", "<"),
                       between(body, R"("error":")", "\""));
  }
  for (const std::string_view name : kStableHeaders) {
    if (const auto value = headers.find(name)) out += fmt::format(" {}:{}", name, *value);
  }
  // What was created is read back in a step of its own.
  if (status == 201) return out;
  // Its date is left out if the copy has changed again (docs/S3.md).
  if (body.find("<CopyObjectResult") != std::string::npos)
    return fmt::format("{} {}", out, between(body, "<ETag>", "<"));
  return out + " " + without_varying(body, versions);
}

http::RequestHead signed_iam_request(std::string_view host, std::string_view form,
                                     const auth::Credentials& keys, WallTime now) {
  const std::string time = auth::format_amz_date(now);
  const std::string day = time.substr(0, 8);
  const std::string scope = fmt::format("{}/{}/iam/aws4_request", day, kRegion);
  const std::string canonical = fmt::format(
      "POST\n/\n\nhost:{}\nx-amz-date:{}\n\nhost;x-amz-date\n{}", host, time, hex(sha256(form)));
  const std::string signature = hex(hmac_sha256(
      auth::signing_key(keys.secret_key, day, kRegion, "iam"),
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, hex(sha256(canonical)))));
  http::RequestHead head;
  head.method = "POST";
  head.target = "/";
  head.headers.append("Host", host);
  head.headers.append("Content-Type", "application/x-www-form-urlencoded");
  head.headers.append("x-amz-date", time);
  head.headers.append("Authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, "
                                                   "SignedHeaders=host;x-amz-date, Signature={}",
                                                   keys.access_key, scope, signature));
  return head;
}

}  // namespace drumlin::sim::requests
