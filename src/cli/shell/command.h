// The tree of commands as plain data. server/main.cpp derives it from the CLI11 definitions, so
// that help, completion and suggestions always match the real commands.
#pragma once

#include <string>
#include <vector>

namespace drumlin::cli {

// The kind of value that a flag or positional argument takes. It decides how a shell completes it.
enum class Value { kNone, kText, kFile, kDirectory, kSetting, kOneOf };

struct Flag {
  std::string name;  // "--config"; empty for positional arguments
  std::string help;
  Value value = Value::kNone;
  std::vector<std::string> choices;  // for kOneOf
};

struct Command {
  std::string name;
  std::string help;
  std::vector<Flag> flags;
  std::vector<Command> commands;
};

}  // namespace drumlin::cli
