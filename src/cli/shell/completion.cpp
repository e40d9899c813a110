#include "cli/shell/completion.h"

#include <fmt/format.h>

#include <functional>

#include "base/check.h"
#include "base/text/text.h"

namespace drumlin::cli {
namespace {

using Visit = std::function<void(const std::string& path, const Command& command)>;

// Every command with its path, "drumlin admin status".
void walk(const Command& command, const std::string& path, const Visit& visit) {
  visit(path, command);
  for (const Command& sub : command.commands)
    walk(sub, path + " " + sub.name, visit);
}

// Escapes text for single quotes. All three shells end them at ' and accept \' outside; fish also
// interprets backslashes inside.
std::string in_quotes(std::string_view text, bool fish = false) {
  std::string out = "'";
  for (const char c : text) {
    if (c == '\'') {
      out += fish ? "\\'" : "'\\''";
    } else if (c == '\\' && fish) {
      out += "\\\\";
    } else {
      out += c;
    }
  }
  return out + "'";
}

std::vector<std::string> names_of(const Command& command) {
  std::vector<std::string> out;
  for (const Command& sub : command.commands)
    out.push_back(sub.name);
  return out;
}

std::vector<std::string> flags_of(const Command& command) {
  std::vector<std::string> out;
  for (const Flag& flag : command.flags) {
    if (!flag.name.empty()) out.push_back(flag.name);
  }
  return out;
}

// The patterns of a `case` that go one command deeper.
std::string deeper(const Command& root) {
  std::vector<std::string> paths;
  walk(root, root.name, [&](const std::string& path, const Command& command) {
    if (&command != &root) paths.push_back(in_quotes(path));
  });
  return join(paths, " | ");
}

// -- bash: `words`, `files`, ... are functions of the script that fill COMPREPLY.

std::string bash_value(const Flag& flag) {
  switch (flag.value) {
    case Value::kNone:
    case Value::kText:
      return "";
    case Value::kFile:
      return "_drumlin_paths -f";
    case Value::kDirectory:
      return "_drumlin_paths -d";
    case Value::kSetting:
      return "_drumlin_settings";
    case Value::kOneOf:
      return "_drumlin_words " + in_quotes(join(flag.choices, " "));
  }
  DRUMLIN_UNREACHABLE("value of a flag");
}

constexpr std::string_view kBashHead =
    R"(# Completion of drumlin for bash, made by `drumlin completion bash`.
_drumlin_words() {
  mapfile -t COMPREPLY < <(compgen -W "$1" -- "$current")
}
_drumlin_paths() {
  compopt -o filenames 2>/dev/null
  mapfile -t COMPREPLY < <(compgen "$1" -- "$current")
}
_drumlin_settings() {
  compopt -o nospace 2>/dev/null
  _drumlin_words "$settings"
}
_drumlin() {
  local current=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]} at=drumlin i
  COMPREPLY=()
  # bash takes the = of --flag=value for a word.
  if [[ $current == = ]]; then
    current=
  elif [[ $before == = ]]; then
    before=${COMP_WORDS[COMP_CWORD - 2]}
  fi
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "$at ${COMP_WORDS[i]}" in
)";

std::string bash(const Command& root, const std::vector<std::string>& settings) {
  std::string out(kBashHead);
  out += fmt::format("      {}) at+=\" ${{COMP_WORDS[i]}}\" ;;\n    esac\n  done\n", deeper(root));
  out += "  local settings=" + in_quotes(join(settings, "= ") + "=") + "\n";
  out += "  case \"$at $before\" in\n";
  walk(root, root.name, [&](const std::string& path, const Command& command) {
    for (const Flag& flag : command.flags) {
      if (flag.name.empty() || flag.value == Value::kNone) continue;
      const std::string value = bash_value(flag);
      out += fmt::format("    {}) {}return ;;\n", in_quotes(path + " " + flag.name),
                         value.empty() ? "" : value + "; ");
    }
  });
  // The value of --set NAME=VALUE: it cannot be completed.
  out +=
      "  esac\n  [[ ${COMP_WORDS[COMP_CWORD]} == = || ${COMP_WORDS[COMP_CWORD - 1]} == = ]] && "
      "return\n";
  out += "  case $at in\n";
  walk(root, root.name, [&](const std::string& path, const Command& command) {
    std::vector<std::string> words = names_of(command);
    std::string behind;
    for (const Flag& flag : command.flags) {
      if (flag.name.empty()) behind = bash_value(flag);
    }
    const std::string flags = in_quotes(join(flags_of(command), " "));
    out += fmt::format("    {})\n      if [[ $current == -* ]]; then _drumlin_words {}\n",
                       in_quotes(path), flags);
    if (!words.empty()) behind = "_drumlin_words " + in_quotes(join(words, " "));
    out +=
        fmt::format("      else {}; fi ;;\n", behind.empty() ? "_drumlin_words " + flags : behind);
  });
  return out + "  esac\n}\ncomplete -F _drumlin drumlin\n";
}

// -- zsh: `_describe` takes NAME:HELP, where a colon in NAME would need a backslash.

std::string zsh_value(const Flag& flag) {
  switch (flag.value) {
    case Value::kNone:
    case Value::kText:
      return "_message " + in_quotes(flag.help);
    case Value::kFile:
      return "_files";
    case Value::kDirectory:
      return "_files -/";
    case Value::kSetting:
      return "compadd -S = -- $settings";
    case Value::kOneOf:
      return "compadd -- " + join(flag.choices, " ");
  }
  DRUMLIN_UNREACHABLE("value of a flag");
}

constexpr std::string_view kZshHead = R"(#compdef drumlin
# Completion of drumlin for zsh, made by `drumlin completion zsh`.
_drumlin() {
  local at=drumlin i
  local -a commands flags settings
  for ((i = 2; i < CURRENT; i++)); do
    case "$at ${words[i]}" in
)";

std::string zsh(const Command& root, const std::vector<std::string>& settings) {
  std::string out(kZshHead);
  out += fmt::format("      ({}) at+=\" ${{words[i]}}\" ;;\n    esac\n  done\n", deeper(root));
  out += "  settings=(" + join(settings, " ") + ")\n  case \"$at ${words[CURRENT - 1]}\" in\n";
  walk(root, root.name, [&](const std::string& path, const Command& command) {
    for (const Flag& flag : command.flags) {
      if (flag.name.empty() || flag.value == Value::kNone) continue;
      out += fmt::format("    ({}) {}; return ;;\n", in_quotes(path + " " + flag.name),
                         zsh_value(flag));
    }
  });
  out += "  esac\n  case $at in\n";
  walk(root, root.name, [&](const std::string& path, const Command& command) {
    out += fmt::format("    ({})\n      commands=(", in_quotes(path));
    for (const Command& sub : command.commands)
      out += in_quotes(sub.name + ":" + sub.help) + " ";
    out += ")\n      flags=(";
    std::string behind;
    for (const Flag& flag : command.flags) {
      if (flag.name.empty()) {
        behind = zsh_value(flag);
      } else {
        out += in_quotes(flag.name + ":" + flag.help) + " ";
      }
    }
    out += ")\n";
    if (!behind.empty()) out += fmt::format("      [[ $PREFIX == -* ]] || {}\n", behind);
    out += "      ;;\n";
  });
  return out +
         "  esac\n"
         "  (($#commands)) && _describe -t commands command commands\n"
         "  _describe -o flag flags\n"
         "}\n"
         // Loaded by compinit from $fpath, the file is the function; sourced, it defines one.
         "if [[ ${funcstack[1]} == _drumlin ]]; then\n  _drumlin \"$@\"\nelse\n"
         "  compdef _drumlin drumlin\nfi\n";
}

// -- fish: one `complete` for each command and flag, conditional on the subcommands typed so far.

std::string fish_value(const Flag& flag, const std::vector<std::string>& settings) {
  switch (flag.value) {
    case Value::kNone:
      return "";
    case Value::kText:
      return " -x";
    case Value::kFile:
      return " -r -F";
    case Value::kDirectory:
      return " -x -a '(__fish_complete_directories)'";
    case Value::kSetting:
      return " -x -a " + in_quotes(join(settings, "= ") + "=", true);
    case Value::kOneOf:
      return " -x -a " + in_quotes(join(flag.choices, " "), true);
  }
  DRUMLIN_UNREACHABLE("value of a flag");
}

constexpr std::string_view kFishHead =
    R"(# Completion of drumlin for fish, made by `drumlin completion fish`.
function __drumlin_at
    set -l at drumlin
    set -l words (commandline -opc)
    set -e words[1]
    for word in $words
        switch "$at $word"
            case )";

std::string fish(const Command& root, const std::vector<std::string>& settings) {
  std::vector<std::string> paths;
  walk(root, root.name, [&](const std::string& path, const Command& command) {
    if (&command != &root) paths.push_back(in_quotes(path, true));
  });
  std::string out(kFishHead);
  out += join(paths, " ") +
         "\n                set at \"$at $word\"\n        end\n    end\n"
         "    test \"$at\" = \"$argv\"\nend\ncomplete -c drumlin -f\n";
  walk(root, root.name, [&](const std::string& path, const Command& command) {
    const std::string here = "complete -c drumlin -n " + in_quotes("__drumlin_at " + path, true);
    for (const Command& sub : command.commands)
      out += fmt::format("{} -a {} -d {}\n", here, sub.name, in_quotes(sub.help, true));
    for (const Flag& flag : command.flags) {
      const std::string value = fish_value(flag, settings);
      if (!flag.name.empty()) {
        out += fmt::format("{} -l {}{} -d {}\n", here, flag.name.substr(2), value,
                           in_quotes(flag.help, true));
      } else if (flag.value != Value::kText) {
        // -x and -r apply only to flags.
        out += here + (flag.value == Value::kFile ? " -F" : value.substr(3)) + "\n";
      }
    }
  });
  return out;
}

}  // namespace

std::string completion(const Command& root, const std::vector<std::string>& settings,
                       std::string_view shell) {
  if (shell == "bash") return bash(root, settings);
  if (shell == "zsh") return zsh(root, settings);
  DRUMLIN_CHECK(shell == "fish");
  return fish(root, settings);
}

}  // namespace drumlin::cli
