// What a user interface should offer to a caller: the actions that it may take, and the folders
// that it may list. This is advice, and grants nothing: authorize() still judges each request.
// Actions on objects err towards being offered. Pure.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/access.h"

namespace drumlin::auth {

struct OfferQuery {
  Principal who;
  std::shared_ptr<const PolicyContext> context;  // of the caller's request
  std::string root_access_key;
  std::string path = {};   // a folder's prefix, or a key
  bool is_object = false;  // `path` is a key
};

struct Offers {
  // On the bucket, and on the object or on some object directly in the folder. The actions that
  // list are judged for exactly this path.
  std::vector<std::string_view> actions;
  // On some object in the folder, at any depth.
  std::vector<std::string_view> actions_below;
  // If the caller may not list the folder: the topmost folders in it that its policies name, and
  // that it may list.
  std::vector<std::string> prefixes;
};
// REQUIRES: `bucket` has its name, owner and rules. It may be that of a namespace.
Offers offers_in(const Resource& bucket, const OfferQuery& query);

// Whether the caller's own policies allow the action for some bucket or namespace, denials aside.
bool may_on_some_bucket(const Principal& who, Action action);
// The buckets that the caller's policies name without wildcards, in ascending order.
std::vector<std::string> buckets_named_for(const OfferQuery& query);

}  // namespace drumlin::auth
