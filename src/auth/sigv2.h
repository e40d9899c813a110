// AWS Signature Version 2. In the query (AWSAccessKeyId, Expires, Signature) it is the default for
// presigned URLs in boto3 and version 1 of the AWS CLI. Old clients send it in the header, as
// "Authorization: AWS key:signature".
//
// The signature covers method, path, expiry or date, Content-MD5, Content-Type, every x-amz-*
// header, and the parameters that select an operation, version or part or override response
// headers. Host, the body and the other parameters, such as prefix, are not signed.
// https://docs.aws.amazon.com/AmazonS3/latest/API/RESTAuthentication.html
#pragma once

#include "auth/canonical.h"
#include "auth/credentials.h"
#include "auth/verdict.h"
#include "base/text/uri.h"

namespace drumlin::auth {

struct SignedPolicy;  // auth/sigv4.h

// `query` is the request's, decoded. Presigners may put Content-MD5, Content-Type and x-amz-*
// there.
VerifyResult verify_presigned_v2(const RequestView& request, const Parameters& query, WallTime now,
                                 const SecretLookup& secret_of);

inline bool is_header_v2(std::string_view authorization) {
  return authorization.starts_with("AWS ");
}
// REQUIRES: is_header_v2(authorization).
VerifyResult verify_header_v2(const RequestView& request, const Parameters& query,
                              std::string_view authorization, WallTime now,
                              const SecretLookup& secret_of);

// The policy of a POST form:
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/HTTPPOSTForms.html
VerifyResult verify_policy_v2(const SignedPolicy& form, const SecretLookup& secret_of);

}  // namespace drumlin::auth
