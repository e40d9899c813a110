#include "api/admin/tenant_scope.h"

#include "api/answers.h"

namespace drumlin::api {

std::optional<std::string> TenantScope::resolve(std::string_view name,
                                                std::optional<std::string_view> beside) const {
  if (name.find('/') == std::string_view::npos)
    return name_in_tenant(beside ? tenant_of_name(*beside) : own_, name);
  const std::string full = without_tenant(name).find('/') == std::string_view::npos
                               ? name_in_tenant(tenant_of_name(name), without_tenant(name))
                               : std::string(name);
  if (has(full)) return full;
  answer_error(
      call_.exchange, 403, "Forbidden",
      "\"" + std::string(name) + "\" is outside your tenant, \"" + std::string(own_) + "\"");
  return std::nullopt;
}

}  // namespace drumlin::api
