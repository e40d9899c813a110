// Changes: sends the requests of one apply(). Internal to the room.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "setup/apply.h"

namespace drumlin::setup {

class Changes {
 public:
  // Both must outlive it.
  Changes(client::ApiClient& api, const ApplyOptions& options) : api_(api), options_(options) {}

  // The body; nothing for 404.
  Result<std::optional<std::string>> read(const std::string& target,
                                          std::string_view method = "GET",
                                          std::string_view body = {});
  Result<std::optional<boost::json::object>> read_object(const std::string& target);
  // In a dry run it only reports `what`.
  Status make(const std::string& what, std::string_view method, const std::string& target,
              std::string_view body = {}, const http::Headers& headers = {});
  // `kind`: "bucket", "namespace", "user" or "tenant".
  Status set_quota(const std::string& kind, const std::string& name,
                   const std::optional<Quota>& wanted);
  // See setup::keeps_details().
  Result<bool> keeps_details();
  WallTime now() const { return api_.runtime().clock().wall(); }

 private:
  Result<http::Client::Response> send(std::string_view method, const std::string& target,
                                      std::string_view body, const http::Headers& headers);
  Result<Quota> quota_of(const std::string& kind, const std::string& name);

  client::ApiClient& api_;
  const ApplyOptions& options_;
  std::optional<boost::json::object> usage_;  // read at its first use
};

// A name as one segment of a path.
std::string segment(std::string_view name);
// The text of a member; empty if there is none.
std::string text_in(const boost::json::value& object, std::string_view name);
// The items of a member; none if it is no array.
boost::json::array items_in(const boost::json::object& object, std::string_view name);
// Whether they differ only in layout and the order of members.
bool same_json(std::string_view a, std::string_view b);

Status apply_identities(Changes& changes, const Declaration& wanted);
Status apply_remotes(Changes& changes, const Declaration& wanted);
Status apply_buckets(Changes& changes, const Declaration& wanted);

}  // namespace drumlin::setup
