// Finds the parts of a valid statement that can never match. Internal to the room.
#pragma once

#include <string>
#include <vector>

#include "auth/policy/statement.h"

namespace drumlin::auth {

// Adds to the statement's warnings. `actions`: what each string of Action matches.
void find_warnings(const PolicyJson& json, const std::vector<PolicyActions>& actions,
                   bool of_bucket, bool variables, PolicyStatement& statement);

// Those of all statements, each with the statement's number.
std::vector<std::string> warnings_of(const PolicyStatements& statements);

}  // namespace drumlin::auth
