#include "site/protocol.h"

#include "base/hash/digest.h"

namespace drumlin::site {
namespace {

std::string keyed_digest(std::string_view key, std::string_view bytes) {
  const Sha256Digest digest = hmac_sha256(key, bytes);
  return {digest.begin(), digest.end()};
}

}  // namespace

uint64_t fingerprint_of(const shard::Cut& cut) {
  std::string bytes;
  Writer writer(bytes);
  for (const shard::Cut::Shard& each : cut.shards) {
    if (each.open) return 0;
    writer.u64(each.at.base);
    writer.u64(each.newest);
  }
  return xxh3(bytes) | 1U;
}

bool Envelope::is_signed_with(std::string_view key) const {
  return !key.empty() && constant_time_equal(signature, keyed_digest(key, request));
}

std::string link_key(std::string_view root_secret, std::string_view pair) {
  return keyed_digest(root_secret, "link between the sites of pair " + std::string(pair));
}

std::string seal(const Request& request, const std::string& pair, std::string_view key) {
  std::string bytes(1, static_cast<char>(request.index()));
  bytes += request.visit([](const auto& each) { return encode_value(each); });
  return encode_value(Envelope{pair, keyed_digest(key, bytes), bytes});
}

Result<Envelope> decode_envelope(std::string_view bytes) {
  return decode_value<Envelope>(bytes, "request of another site");
}

Result<Request> decode_request(std::string_view bytes) {
  Request out;
  if (bytes.empty() || !out.emplace_index(static_cast<uint8_t>(bytes.front())))
    return Status(Code::kUnsupported, "its release does not know the request: upgrade it");
  DRUMLIN_TRY(out.visit(
      [&](auto& each) { return decode_into(bytes.substr(1), "request of another site", each); }));
  return out;
}

std::string encode_answer(Result<std::string> answer) {
  const Code code = answer.status().code();
  std::string out = answer.ok() ? std::move(*answer) : std::string(answer.status().message());
  out.push_back(static_cast<char>(code));
  return out;
}

Result<std::string> decode_answer(std::string bytes) {
  if (bytes.empty() || !is_valid(static_cast<Code>(bytes.back())))
    return Status(Code::kCorrupt, "a malformed answer");
  const auto code = static_cast<Code>(bytes.back());
  bytes.pop_back();
  if (code == Code::kOk) return bytes;
  return Status(code, std::move(bytes));
}

}  // namespace drumlin::site
