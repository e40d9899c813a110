// `drumlin admin policy simulate`: evaluates a bucket or user policy for a request. It reads a
// file, and needs no node.
#pragma once

#include <string>
#include <vector>

namespace drumlin::cli {

struct SimulateCommand {
  std::string file;                // the policy
  std::string action;              // "s3:GetObject"
  std::string resource;            // "BUCKET", "BUCKET/KEY", or its ARN
  std::string user;                // a name or a canonical id; empty: a request without credentials
  std::vector<std::string> given;  // "aws:SourceIp=192.0.2.1"
};

// Returns the exit code: 0 if allowed, 1 if denied, 2 if the policy or an argument is invalid.
int run_simulate(const SimulateCommand& command);

// Those of a policy, on standard error.
void print_warnings(const std::vector<std::string>& warnings);

}  // namespace drumlin::cli
