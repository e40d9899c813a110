// `drumlin admin tenants`, `quota`, `usage` and `audit`. Each function returns the exit code.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/settings.h"

namespace drumlin::cli {

// `verb`: "list", "create" or "delete".
int run_admin_tenants(const Settings& settings, const std::string& verb, const std::string& name,
                      bool as_json);

struct QuotaCommand {
  // By the names of the API's parameters, as they were typed.
  std::map<std::string, std::string> holder;
  std::map<std::string, std::string> limits;
};
int run_admin_quota(const Settings& settings, const QuotaCommand& command, bool removes);

int run_admin_usage(const Settings& settings, bool only_quotas, bool as_json);

// audit.cpp. The first asks the node about its present file, and the second needs no node.
int run_audit_verify(const Settings& settings, bool as_json);
int run_audit_verify_files(const std::vector<std::string>& files, bool as_json);

}  // namespace drumlin::cli
