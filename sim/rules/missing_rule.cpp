#include "sim/rules/missing_rule.h"

#include <utility>

#define DRUMLIN_RULE_SWITCHES
#include "base/rule.h"

namespace drumlin::sim {

MissingRule::MissingRule(std::string name)
    : before_(std::exchange(switched_off_rule, std::move(name))) {}

MissingRule::~MissingRule() {
  switched_off_rule = std::move(before_);
}

}  // namespace drumlin::sim
