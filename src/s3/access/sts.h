// Issues temporary credentials through the API of the AWS Security Token Service, on the S3 port:
// AssumeRole, AssumeRoleWithWebIdentity, GetSessionToken and GetCallerIdentity. Internal to the
// room.
// https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html
//
// There are no roles. Whatever role a request names, the credentials have the caller's rights,
// limited by the policy in the request.
#pragma once

#include <string>

#include "auth/session_token.h"
#include "http/message.h"
#include "runtime/runtime.h"
#include "s3/access/caller.h"
#include "s3/protocol/request.h"
#include "s3/xml.h"

namespace drumlin::s3 {

class Sts {
 public:
  struct Answer {
    Response response;
    std::string user;             // this and the following are for the log
    std::string_view error = {};  // empty: none
    std::string why = {};
    auth::Principal::Kind kind = auth::Principal::Kind::kNobody;
    std::string action = {};
    std::string access_key = {};  // that signed the request
    std::string issued_key = {};
  };

  // References must outlive this object.
  Sts(Runtime& runtime, const Settings& settings, Callers& callers,
      identity::Authenticator& authenticator);

  // Whether the request names no bucket, and is a posted form or has an Action in its query.
  static bool is_for(const http::RequestHead& head);
  // Yields.
  Answer answer(const http::RequestHead& head, BodySource& body, WallTime now,
                std::string_view request_id);

 private:
  struct ParsedRequest;
  struct Failure;
  std::optional<Failure> read(const http::RequestHead& head, BodySource& body, std::string& form);
  static std::optional<Failure> parse(const http::RequestHead& head, const std::string& form,
                                      ParsedRequest& asked);
  std::optional<Failure> verify(const http::RequestHead& head, const std::string& form,
                                ParsedRequest& asked);
  std::optional<Failure> verify_web_identity(ParsedRequest& asked);
  std::optional<Failure> issue_credentials(ParsedRequest& asked, const XmlNode& result);
  void describe_caller(const ParsedRequest& asked, const XmlNode& result) const;

  Runtime& runtime_;
  const Settings& settings_;
  Callers& callers_;
  identity::Authenticator& authenticator_;
  const auth::Verifier verifier_;
};

}  // namespace drumlin::s3
