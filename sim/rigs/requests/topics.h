// The requests from which schedules are drawn. In their texts ⟨a|b⟩ stands for one of a and b.
#pragma once

#include <string_view>
#include <vector>

namespace drumlin::sim::requests {

struct Form {
  std::string_view text;  // a REQUEST of rig.h
  // False if it must not overlap others: the manual lets it take effect in several steps, or it is
  // requested in two ways.
  bool is_atomic = true;
};

struct Topic {
  std::vector<std::string_view> beginning;  // commands, which watch all that the forms change
  std::vector<Form> forms;
};

const std::vector<Topic>& topics();

}  // namespace drumlin::sim::requests
