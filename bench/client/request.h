// Requests, and what their answers must be. Those to S3 are signed when they are made.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/credentials.h"
#include "base/hash/digest.h"
#include "base/time.h"

namespace drumlin::bench {

// https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-auth-using-authorization-header.html
enum class Payload : unsigned char {
  kSigned,    // x-amz-content-sha256 is the body's digest
  kUnsigned,  // UNSIGNED-PAYLOAD
  kTrailer,   // unsigned chunks of 1 MiB and a CRC-32, inside HTTP's chunks: boto3 over TLS
  kChunks,    // signed chunks of 64 KiB: minio-go over HTTP
};

struct Prepared {
  // Bytes that the request owns, followed by bytes that it does not.
  struct Piece {
    std::string text;
    std::string_view data;
  };

  bool grpc = false;          // then `head` and `body` are as grpc.h makes them
  std::string head;           // to the empty line
  std::string_view body;      // sent after it
  std::vector<Piece> pieces;  // sent after that
  bool counts = true;         // false: only its errors are measured
  int status = 200;           // of a good answer
  std::string_view expected;  // the answer's body, byte for byte
  bool any_body = false;      // the answer's body is not looked at
  bool only_length = false;   // HEAD: the answer has the length of `expected`, and no body
  bool encrypted = false;     // the answer must say that the object is encrypted at rest
  std::string etag;           // that the answer must have, without quotes; empty: any
  // Instead of `expected`, if there is one: the answer's body has the text `mark` so many times.
  std::string_view mark;
  size_t marks = 0;

  uint64_t data_bytes() const;  // without framing
};

// Bytes with the digests that their kind of payload needs, so that a body that is sent many times
// is hashed once. The bytes must outlive the answers.
struct Body {
  Body(std::string_view data, Payload kind);

  std::string_view bytes;
  Payload payload;
  std::vector<std::string> sha256s;  // hex; kSigned: one; kChunks: of each chunk but the empty one
  std::string checksum;              // kTrailer: CRC-32 in base64
  std::string etag;                  // chunked kinds: shows that the server removed the framing
};

struct S3Call {
  std::string_view method;
  // As it goes on the wire. REQUIRES: canonical, that is encoded, and with a sorted query in which
  // each name has "=".
  std::string_view target;
  const Body* body = nullptr;
  std::string_view range = {};  // the value of the header
  bool encrypt = false;         // asks for encryption at rest
  bool announce_crc32 = false;  // for the parts of the upload that this call creates
};

// Signs with the time of `clock`, and derives the signing key once a day.
class RequestMaker {
 public:
  RequestMaker(auth::Credentials credentials, std::string region, std::string host,
               std::function<WallTime()> clock);
  Prepared make(const S3Call& call);
  // With a signed payload. `body` must outlive the answer.
  Prepared make(std::string_view method, std::string_view target, std::string_view body = {});

 private:
  void read_clock();
  // Completes the head but for the length of the body. Returns the signature.
  std::string sign(const S3Call& call, std::string& head);
  std::vector<Prepared::Piece> signed_chunks(const Body& body, std::string signature);

  auth::Credentials credentials_;
  std::string region_;
  std::string host_;
  std::function<WallTime()> clock_;
  int64_t second_ = -1;  // of `date_`
  std::string date_;
  std::string scope_;
  std::optional<HmacSha256> key_;  // of `scope_`
};

// The same for the same seed.
std::string random_bytes(size_t size, uint64_t seed);

}  // namespace drumlin::bench
