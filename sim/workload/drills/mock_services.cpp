#include "sim/workload/drills/mock_services.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "base/hash/digest.h"
#include "sim/workload/drills/read_request.h"

namespace drumlin::sim {

std::shared_ptr<MockServices> MockServices::start(Runtime& runtime, uint16_t port, Rng rng) {
  auto services = std::make_shared<MockServices>(runtime.clock(), rng);
  const std::shared_ptr<Listener> listener = runtime.network().listen({"0.0.0.0", port}).value();
  runtime.spawn("mock services", [&runtime, services, listener] {
    for (auto accepted = listener->accept(); accepted.ok(); accepted = listener->accept()) {
      runtime.spawn("mock connection",
                    [services, stream = std::shared_ptr<Stream>(std::move(*accepted))] {
                      http::MessageReader reader(*stream, 8 << 10);
                      while (services->serve_request(*stream, reader).ok()) {
                      }
                    });
    }
  });
  return services;
}

Status MockServices::serve_request(Stream& stream, http::MessageReader& reader) {
  http::RequestHead head;
  DRUMLIN_ASSIGN(const std::string body, read_request(reader, head));
  const Reply reply = answer(head, body);
  return stream.write_all(fmt::format("HTTP/1.1 {} \r\nContent-Length: {}\r\n\r\n{}", reply.status,
                                      reply.body.size(), reply.body));
}

std::string MockServices::draw_key() {
  return base64_encode(as_view(sha256(std::to_string(rng_.below(UINT64_MAX)))));
}

MockServices::Reply MockServices::answer(const http::RequestHead& head, const std::string& body) {
  if (head.target == "/audit") {
    audit_lines += body;
    return {200};
  }
  if (head.target == "/events") events.push_back(clock_.now());
  if (mode == Mode::kSealed) return {503};
  if (head.target == "/events") return {200};
  if (mode == Mode::kDenies || head.headers.get("X-Vault-Token") != kToken) return {403};
  if (head.target == "/v1/auth/token/lookup-self")
    return {200, R"({"data":{"ttl":600,"creation_ttl":86400}})"};
  const std::string name = head.target.substr(head.target.rfind('/') + 1);
  if (name == kUnknownKey) return {400};
  if (head.target == "/v1/transit/datakey/plaintext/" + name) {
    const std::string wrapped = fmt::format("vault:v1:{}", data_keys_.size());
    const std::string& key = data_keys_[name + wrapped] = draw_key();
    return {200, fmt::format(R"({{"data":{{"plaintext":"{}","ciphertext":"{}"}}}})", key, wrapped)};
  }
  if (head.target != "/v1/transit/decrypt/" + name) return {404};
  const auto key =
      data_keys_.find(name + boost::json::parse(body).at("ciphertext").as_string().c_str());
  if (key == data_keys_.end()) return {400};
  return {200, fmt::format(R"({{"data":{{"plaintext":"{}"}}}})",
                           mode == Mode::kReturnsOtherKeys ? draw_key() : key->second)};
}

}  // namespace drumlin::sim
