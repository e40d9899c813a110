// AdminCall: one request of MinIO's admin API, as the function of its route sees it. Internal to
// the room.
//
// MinIO has no tenants, so all names in requests and responses are those of the caller's tenant,
// without its prefix.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/tenant.h"
#include "base/text/uri.h"
#include "minio/admin/handler.h"

namespace drumlin::minio {

// mc and scripts compare MinIO's codes.
struct AdminError {
  int status = 0;
  std::string_view code;
};

struct AdminCall {
  Runtime& runtime;
  store::Store& store;
  const AdminShared& shared;
  const GetNodeStatus& node_status;
  auth::Access access = {{}, "admin:ViewUsers"};
  std::string name_in_path = {};
  Parameters parameters = {};
  std::string body = {};           // decrypted
  store::UserTablePtr table = {};  // as it was before this request's changes
  // What the body has named, for the audit log.
  std::vector<std::string> subjects = {};
  AdminError error = {};  // if it is not set, it follows from the Status

  Status refuse(AdminError as, std::string message);
  std::string parameter(std::string_view name) const;  // empty if it is absent
  Instant deadline() const { return after(runtime.clock(), shared.request_timeout); }

  // These two yield.
  template <typename T>
  Result<typename T::Answer> ask(T request) const {
    return store.ask(std::move(request), {deadline(), access});
  }
  Status change(store::ChangeUsers change) const { return ask(std::move(change)).status(); }

  std::string_view tenant() const { return tenant_of_name(access.who.name); }
  bool in_tenant(std::string_view stored) const { return tenant_of_name(stored) == tenant(); }
  // kInvalidArgument for a name that cannot exist, which includes those of other tenants.
  Result<std::string> stored_name(std::string_view name) const;
  Result<std::string> stored_group_name(std::string_view name) const;
  // These refuse with MinIO's codes.
  Result<const shard::UserRecord*> find_user(std::string_view name);
  Result<const shard::GroupRecord*> find_group(std::string_view name);
};

}  // namespace drumlin::minio
