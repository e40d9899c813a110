// The lessons of scenarios/lessons, which embed_lessons.py compiles into the program.
#pragma once

#include <span>
#include <string_view>

namespace drumlin::sim {

struct Lesson {
  std::string_view name;
  std::string_view rule;  // of sim/plan/rules.h
  std::string_view plan;
  std::string_view json;  // all that the page shows of it
};

std::span<const Lesson> lessons();

}  // namespace drumlin::sim
