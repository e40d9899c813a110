#include "api/caller.h"

#include <string>
#include <string_view>
#include <utility>

#include "api/answers.h"
#include "auth/basic.h"
#include "store/known_key.h"

namespace drumlin::api {

Result<auth::Principal> find_caller(const http::RequestHead& request, const auth::Credentials& root,
                                    store::Store& store, Instant deadline) {
  auth::Principal who;
  Status unknown;
  const auto secret_of = [&](std::string_view access_key) -> std::optional<std::string> {
    if (access_key == root.access_key) {
      who = auth::Principal::root();
      return root.secret_key;
    }
    auto known = store::known_key(store, access_key, deadline);
    if (!known.ok()) unknown = known.status();
    if (!known.ok() || !*known) return std::nullopt;
    who = std::move((*known)->user);
    return std::move((*known)->secret);
  };
  const std::string_view sent = request.headers.get("authorization");
  if (auth::verify_basic(sent, secret_of)) return who;
  if (!unknown.ok()) return unknown.with_context("the users are not known now");
  return Status(Code::kPermissionDenied, "unknown or wrong credentials");
}

std::optional<auth::Principal> caller_of(http::Exchange& exchange, const auth::Credentials& root,
                                         store::Store& store, Instant deadline) {
  auto who = find_caller(exchange.head(), root, store, deadline);
  if (who.ok()) {
    who->address = exchange.peer().host;
    return std::move(*who);
  }
  if (!who.is(Code::kPermissionDenied)) {
    answer_failure(exchange, who.status());
  } else {
    answer_error(
        exchange, 401, "Unauthorized",
        "no credentials, or wrong ones: send HTTP Basic with the access key and the secret "
        "key of a user, or of the configuration; both must be enabled");
  }
  return std::nullopt;
}

}  // namespace drumlin::api
