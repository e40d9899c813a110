#include "s3/config/encryption.h"

#include <algorithm>
#include <utility>

#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "encryption/api/bucket_default.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

using encryption::Kind;

constexpr std::string_view kHeader = "x-amz-server-side-encryption";
constexpr std::string_view kKeyIdHeader = "x-amz-server-side-encryption-aws-kms-key-id";
constexpr std::string_view kContextHeader = "x-amz-server-side-encryption-context";
constexpr std::string_view kBucketKeyHeader = "x-amz-server-side-encryption-bucket-key-enabled";
constexpr std::string_view kAes = "AES256";
constexpr std::string_view kKms = "aws:kms";
constexpr size_t kMaxKeyName = 2048;

Error wrong_customer_key(std::string message, std::string_view name, std::string_view value = {}) {
  return invalid_argument(std::move(message), name, value);
}

// As the other headers of a request say it, none of which is a secret.
std::string header_of(std::string_view prefix, std::string_view rest) {
  return std::string(prefix).append(rest);
}

bool is_plain_name(std::string_view name) {
  return name.size() <= kMaxKeyName &&
         std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c <= '~'; });
}

bool is_customers(std::string_view text) {
  if (text.empty()) return false;
  const auto seal = encryption::decode(text);
  return seal.ok() && seal->kind == Kind::kCustomer;
}

}  // namespace

Outcome<std::string> customer_key_of(const http::Headers& headers, std::string_view prefix) {
  bool any = false;
  for (const http::Header& header : headers)
    any = any || http::iequals(header.name.substr(0, prefix.size()), prefix);
  if (!any) return std::string();
  const std::string algorithm = header_of(prefix, "algorithm");
  const std::string key_header = header_of(prefix, "key");
  const std::string digest_header = header_of(prefix, "key-MD5");
  if (!headers.has(algorithm) && !headers.has(key_header) && !headers.has(digest_header)) {
    return std::string();
  }
  if (headers.get(algorithm) != kAes) {
    return wrong_customer_key(
        "Requests specifying Server Side Encryption with Customer provided keys must provide a "
        "valid encryption algorithm.",
        algorithm, headers.get(algorithm));
  }
  std::string key;
  if (!headers.has(key_header)) {
    return wrong_customer_key(
        "Requests specifying Server Side Encryption with Customer provided keys must provide an "
        "appropriate secret key.",
        key_header);
  }
  if (!base64_decode(headers.get(key_header), key) || key.size() != kAeadKeyBytes) {
    return wrong_customer_key("The secret key was invalid for the specified algorithm.",
                              key_header);
  }
  if (!headers.has(digest_header)) {
    return wrong_customer_key(
        "Requests specifying Server Side Encryption with Customer provided keys must provide the "
        "client calculated MD5 of the secret key.",
        digest_header);
  }
  if (headers.get(digest_header) != encryption::key_digest(key)) {
    return wrong_customer_key(
        "The calculated MD5 hash of the key did not match the hash that was provided.",
        digest_header, headers.get(digest_header));
  }
  return key;
}

Outcome<encryption::EncryptionRequest> encryption_of(const http::Headers& headers) {
  encryption::EncryptionRequest out;
  DRUMLIN_S3_ASSIGN(out.customer_key, customer_key_of(headers));
  const auto method = headers.find(kHeader);
  const bool names_key = headers.has(kKeyIdHeader) || headers.has(kContextHeader);
  if (!out.customer_key.empty()) {
    // An ignored key id would satisfy a policy that requires this key.
    if (method || names_key) {
      return wrong_customer_key(
          "Server Side Encryption with Customer provided key is incompatible with the encryption "
          "method specified",
          kHeader, method.value_or(kKms));
    }
    out.kind = Kind::kCustomer;
    return out;
  }
  if (method == kAes) out.kind = Kind::kRing;
  if (method == kKms) out.kind = Kind::kNamed;
  if (method && !out.kind) {
    return invalid_argument("The encryption method specified is not supported", kHeader, *method);
  }
  if (names_key && out.kind != Kind::kNamed) {
    return invalid_argument(
        "Server Side Encryption with AWS KMS managed key requires HTTP header "
        "x-amz-server-side-encryption : aws:kms",
        kHeader, method.value_or(""));
  }
  out.name = headers.get(kKeyIdHeader);
  if (!is_plain_name(out.name)) {
    return invalid_argument("The key id is not valid", kKeyIdHeader, out.name);
  }
  out.context = headers.get(kContextHeader);
  if (const auto wanted = headers.find(kBucketKeyHeader)) {
    out.has_bucket_key = http::iequals(*wanted, "true");
  }
  return out;
}

Check check_key(const store::GotObject& got, std::string_view customer_key) {
  if (!got.found) return good();
  if (!got.locked) {
    if (customer_key.empty() || is_customers(got.object.attributes.seal)) return good();
    return Error(ErrorCode::kInvalidRequest,
                 "The encryption parameters are not applicable to this object.");
  }
  if (!customer_key.empty()) return ErrorCode::kAccessDenied;
  return Error(ErrorCode::kInvalidRequest,
               "The object was stored using a form of Server Side Encryption. The correct "
               "parameters must be provided to retrieve the object.");
}

Check check_part_key(std::string_view seal, std::string_view customer_key) {
  const auto began =
      seal.empty() ? Result<encryption::Seal>(encryption::Seal()) : encryption::decode(seal);
  if (!began.ok()) return from_store(began.status());
  if (began->kind != Kind::kCustomer) {
    if (customer_key.empty()) return good();
    return Error(ErrorCode::kInvalidRequest,
                 "The multipart upload initiate did not request encryption. Subsequent part "
                 "requests must not include encryption parameters.");
  }
  if (customer_key.empty()) {
    return Error(ErrorCode::kInvalidRequest,
                 "The multipart upload initiate requested encryption. Subsequent part requests "
                 "must include the appropriate encryption parameters.");
  }
  if (encryption::key_digest(customer_key) == began->wrapper) return good();
  return Error(ErrorCode::kInvalidRequest,
               "The provided encryption parameters did not match the ones used originally.");
}

store::BeginBody part_draft(const Target& target, uint32_t number, const std::string& seal,
                            std::string customer_key) {
  encryption::EncryptionRequest requested;
  requested.customer_key = std::move(customer_key);
  return {target.bucket, target.key, number, std::move(requested), seal};
}

void add_encryption(std::string_view text, http::Headers& headers) {
  if (text.empty()) return;
  const auto seal = encryption::decode(text);
  if (!seal.ok()) return;
  switch (seal->kind) {
    case Kind::kRing:
      headers.append(kHeader, kAes);
      return;
    case Kind::kNamed:
      headers.append(kHeader, kKms);
      if (!seal->name.empty()) headers.append(kKeyIdHeader, seal->name);
      if (seal->has_bucket_key) headers.append(kBucketKeyHeader, "true");
      return;
    case Kind::kCustomer:
      headers.append(header_of(kCustomerPrefix, "algorithm"), kAes);
      headers.append(header_of(kCustomerPrefix, "key-MD5"), seal->wrapper);
      return;
  }
}

void add_new_encryption(std::string_view text, http::Headers& headers) {
  if (text.empty()) return;
  add_encryption(text, headers);
  const auto seal = encryption::decode(text);
  if (seal.ok() && !seal->context.empty()) headers.append(kContextHeader, seal->context);
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketEncryption.html
Outcome<std::string> read_encryption(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "ServerSideEncryptionConfiguration"));
  if (root.children.empty()) return malformed_xml("There is no Rule.");
  const XmlElement& rule = root.children[0];
  // A rule need not name a method. Then it has Amazon's default.
  std::string method(rule.children.empty() ? "" : kAes);
  encryption::BucketDefault out;
  for (const XmlElement& child : rule.children) {
    if (child.name == "BucketKeyEnabled") {
      out.has_bucket_key = http::iequals(child.text, "true");
    } else if (child.name == "ApplyServerSideEncryptionByDefault") {
      method.clear();
      for (const XmlElement& field : child.children) {
        if (field.name == "SSEAlgorithm") method = field.text;
        if (field.name == "KMSMasterKeyID") out.name = field.text;
      }
    } else {
      for (const XmlElement& type : child.children) {
        const bool known = type.text == "NONE" || type.text == "SSE-C";
        if (!known) return ErrorCode::kMalformedXml;
        if (type.text == "SSE-C") out.blocks_customer_keys = true;
      }
    }
  }
  if (method != kAes && method != kKms) return ErrorCode::kMalformedXml;
  if (!out.name.empty() && (method != kKms || !is_plain_name(out.name))) {
    return Error(ErrorCode::kInvalidArgument,
                 "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms");
  }
  out.kind = method == kKms ? Kind::kNamed : Kind::kRing;
  return out.encode();
}

std::string show_encryption(std::string_view kept) {
  const auto set = encryption::BucketDefault::decode(kept);
  XmlDocument document("ServerSideEncryptionConfiguration", kNamespace);
  const XmlNode rule = document.root().child("Rule");
  const XmlNode by_default = rule.child("ApplyServerSideEncryptionByDefault");
  by_default.text("SSEAlgorithm", set.kind == Kind::kNamed ? kKms : kAes);
  if (!set.name.empty()) by_default.text("KMSMasterKeyID", set.name);
  rule.boolean("BucketKeyEnabled", set.has_bucket_key);
  if (set.blocks_customer_keys)
    rule.child("BlockedEncryptionTypes").text("EncryptionType", "SSE-C");
  return document.to_string();
}

}  // namespace drumlin::s3
