#include "api/admin/tenant_scope.h"

#include <fmt/format.h>

#include "base/text/group_name.h"

namespace drumlin::api {

Result<std::string> TenantScope::resolve(std::string_view name,
                                         std::optional<std::string_view> beside) const {
  if (name.find('/') == std::string_view::npos)
    return name_in_tenant(beside ? tenant_of_name(*beside) : own_, name);
  const std::string full = without_tenant(name).find('/') == std::string_view::npos
                               ? name_in_tenant(tenant_of_name(name), without_tenant(name))
                               : std::string(name);
  if (has(full)) return full;
  return outside(name);
}

Result<std::string> TenantScope::resolve_group(std::string_view name) const {
  std::string stored = parse_group(name, own_);
  if (has(stored)) return stored;
  return outside(
      name, fmt::format(". For a group with a slash in its name, write \"{}/{}\"", own_, name));
}

Status TenantScope::outside(std::string_view name, std::string_view hint) const {
  return {Code::kPermissionDenied,
          fmt::format("\"{}\" is outside your tenant, \"{}\"{}", name, own_, hint)};
}

}  // namespace drumlin::api
