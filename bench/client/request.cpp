#include "bench/client/request.h"

#include <fmt/format.h>

#include <array>
#include <iterator>

#include "auth/sigv4.h"
#include "base/rng.h"

namespace drumlin::bench {
namespace {

constexpr size_t kSignedChunkBytes = 64 << 10;
constexpr size_t kUnsignedChunkBytes = 1 << 20;
constexpr std::string_view kSha256OfNothing =
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

std::string_view declared_payload(const Body* body) {
  if (body == nullptr) return kSha256OfNothing;
  switch (body->payload) {
    case Payload::kSigned:
      return body->sha256s.front();
    case Payload::kTrailer:
      return auth::kStreamingUnsignedTrailerText;
    case Payload::kChunks:
      return auth::kStreamingSignedText;
    case Payload::kUnsigned:
      break;
  }
  return auth::kUnsignedPayloadText;
}

// Each chunk of aws-chunked is one chunk of HTTP.
std::vector<Prepared::Piece> chunks_with_trailer(const Body& body) {
  std::vector<Prepared::Piece> out;
  std::string_view end_of_previous;
  for (size_t at = 0; at < body.bytes.size(); at += kUnsignedChunkBytes) {
    const std::string_view data = body.bytes.substr(at, kUnsignedChunkBytes);
    const std::string line = fmt::format("{:x}\r\n", data.size());
    out.push_back(
        {fmt::format("{}{:x}\r\n{}", end_of_previous, line.size() + data.size() + 2, line), data});
    end_of_previous = "\r\n\r\n";
  }
  const std::string last = fmt::format("0\r\nx-amz-checksum-crc32:{}\r\n\r\n", body.checksum);
  out.push_back({fmt::format("{}{:x}\r\n{}\r\n0\r\n\r\n", end_of_previous, last.size(), last), {}});
  return out;
}

}  // namespace

uint64_t Prepared::data_bytes() const {
  uint64_t total = body.size();
  for (const Piece& piece : pieces)
    total += piece.data.size();
  return total;
}

Body::Body(std::string_view data, Payload kind) : bytes(data), payload(kind) {
  if (kind == Payload::kUnsigned) return;
  if (kind == Payload::kSigned) {
    sha256s.push_back(hex(sha256(data)));
    return;
  }
  etag = hex(md5(data));
  if (kind == Payload::kTrailer) {
    const uint32_t crc = crc32(data);
    std::string big_endian;
    for (const int shift : {24, 16, 8, 0})
      big_endian.push_back(static_cast<char>(crc >> shift));
    checksum = base64_encode(big_endian);
    return;
  }
  for (size_t at = 0; at < data.size(); at += kSignedChunkBytes)
    sha256s.push_back(hex(sha256(data.substr(at, kSignedChunkBytes))));
}

RequestMaker::RequestMaker(auth::Credentials credentials, std::string region, std::string host,
                           std::function<WallTime()> clock)
    : credentials_(std::move(credentials)),
      region_(std::move(region)),
      host_(std::move(host)),
      clock_(std::move(clock)) {}

void RequestMaker::read_clock() {
  const WallTime now = clock_();
  const int64_t second = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
  if (std::exchange(second_, second) == second) return;
  date_ = auth::format_amz_date(now);
  const std::string day = date_.substr(0, 8);
  if (scope_.starts_with(day)) return;
  scope_ = fmt::format("{}/{}/s3/aws4_request", day, region_);
  key_.emplace(auth::signing_key(credentials_.secret_key, day, region_, "s3"));
}

// Not auth::sign(), which derives the key each time and takes any request: the client shares the
// processors with the servers that it measures.
std::string RequestMaker::sign(const S3Call& call, std::string& head) {
  read_clock();
  const Payload payload = call.body != nullptr ? call.body->payload : Payload::kSigned;
  const bool chunked = payload == Payload::kTrailer || payload == Payload::kChunks;
  const std::string length = chunked ? std::to_string(call.body->bytes.size()) : "";
  const std::string_view declared = declared_payload(call.body);
  const auto headers = std::to_array<auth::HeaderView>({
      // In the order of their names. Those without a value are left out.
      {"content-encoding", chunked ? "aws-chunked" : ""},
      {"host", host_},
      {"range", call.range},
      {"x-amz-checksum-algorithm", call.announce_crc32 ? "CRC32" : ""},
      {"x-amz-content-sha256", declared},
      {"x-amz-date", date_},
      {"x-amz-decoded-content-length", length},
      {"x-amz-sdk-checksum-algorithm", payload == Payload::kTrailer ? "CRC32" : ""},
      {"x-amz-server-side-encryption", call.encrypt ? "AES256" : ""},
      {"x-amz-trailer", payload == Payload::kTrailer ? "x-amz-checksum-crc32" : ""},
  });
  const size_t mark = call.target.find('?');
  const std::string_view query = mark == std::string_view::npos ? "" : call.target.substr(mark + 1);
  std::string canonical, names;
  for (std::string* text : {&head, &canonical})
    text->reserve(768);
  head.append(call.method).append(" ").append(call.target).append(" HTTP/1.1\r\n");
  canonical.append(call.method).append("\n").append(call.target.substr(0, mark)).append("\n");
  canonical.append(query).append("\n");
  for (const auto& [name, value] : headers) {
    if (value.empty()) continue;
    head.append(name).append(": ").append(value).append("\r\n");
    canonical.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical.append("\n").append(names).append("\n").append(declared);
  std::string signature =
      hex(key_->of({"AWS4-HMAC-SHA256\n", date_, "\n", scope_, "\n", hex(sha256(canonical))}));
  fmt::format_to(
      std::back_inserter(head),
      "Authorization: AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}\r\n",
      credentials_.access_key, scope_, names, signature);
  return signature;
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-streaming.html
std::vector<Prepared::Piece> RequestMaker::signed_chunks(const Body& body, std::string signature) {
  std::vector<Prepared::Piece> out;
  for (size_t i = 0; i <= body.sha256s.size(); ++i) {
    const bool last = i == body.sha256s.size();
    const std::string_view data =
        last ? "" : body.bytes.substr(i * kSignedChunkBytes, kSignedChunkBytes);
    signature =
        hex(key_->of({"AWS4-HMAC-SHA256-PAYLOAD\n", date_, "\n", scope_, "\n", signature, "\n",
                      kSha256OfNothing, "\n", last ? kSha256OfNothing : body.sha256s[i]}));
    out.push_back({fmt::format("{}{:x};chunk-signature={}\r\n{}", i > 0 ? "\r\n" : "", data.size(),
                               signature, last ? "\r\n" : ""),
                   data});
  }
  return out;
}

Prepared RequestMaker::make(const S3Call& call) {
  Prepared out;
  std::string signature = sign(call, out.head);
  out.encrypted = call.encrypt;
  if (call.body == nullptr) {
    out.head += "\r\n";
    return out;
  }
  // The ETag of an encrypted object need not be its MD5.
  if (!call.encrypt) out.etag = call.body->etag;
  if (call.body->payload == Payload::kTrailer) {
    out.pieces = chunks_with_trailer(*call.body);
    out.head += "Transfer-Encoding: chunked\r\n\r\n";
    return out;
  }
  size_t length = call.body->bytes.size();
  if (call.body->payload == Payload::kChunks) {
    out.pieces = signed_chunks(*call.body, std::move(signature));
    for (const Prepared::Piece& piece : out.pieces)
      length += piece.text.size();
  } else {
    out.body = call.body->bytes;
  }
  fmt::format_to(std::back_inserter(out.head), "Content-Length: {}\r\n\r\n", length);
  return out;
}

Prepared RequestMaker::make(std::string_view method, std::string_view target,
                            std::string_view body) {
  if (method != "PUT" && method != "POST") return make({.method = method, .target = target});
  const Body hashed(body, Payload::kSigned);
  return make({.method = method, .target = target, .body = &hashed});
}

std::string random_bytes(size_t size, uint64_t seed) {
  Rng rng(seed);
  std::string out;
  out.reserve(size + sizeof(uint64_t));
  while (out.size() < size) {
    const uint64_t word = rng.next();
    out.append(reinterpret_cast<const char*>(&word), sizeof word);
  }
  out.resize(size);
  return out;
}

}  // namespace drumlin::bench
