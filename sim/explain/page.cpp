#include "sim/explain/page.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/check.h"
#include "base/text/text.h"
#include "shard/placement.h"
#include "sim/explain/parts.h"
#include "sim/plan/script.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

// Times are delta-encoded, which is shorter.
json::array numbers(const Table& table) {
  const auto& cells = table.cells();
  json::array out(cells.begin(), cells.end());
  for (size_t row = 1; row < table.rows(); ++row)
    out[row * table.width()] = cells[row * table.width()] - cells[(row - 1) * table.width()];
  return out;
}

// Escapes text from the run, so that it cannot close or open an HTML element.
std::string escaped(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    switch (c) {
      case '<':
        out += "\\u003c";
        break;
      case '>':
        out += "\\u003e";
        break;
      case '&':
        out += "\\u0026";
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::string_view part_named(std::string_view file) {
  const auto parts = page_parts();
  const auto found = std::ranges::find(parts, file, &PagePart::file);
  DRUMLIN_CHECK(found != parts.end(), "no part of a page is named ", file);
  return found->text;
}

json::array shards_of_keys(const Plan& plan) {
  json::array out;
  for (const std::string_view key : kScriptKeys) {
    out.push_back(
        shard::shard_of(fmt::format("~{}", kScriptNamespace), key, plan.shards, plan.shards));
  }
  return out;
}

}  // namespace

std::string data_of(const Recorder& run, const Report& report, const std::string& replay) {
  json::object out;
  out["plan"] = run.plan().encode();
  out["nodes"] = run.nodes();
  const Plan& plan = run.plan();
  out["shards"] = plan.shards * (run.shows_both_sites() ? 2 : 1);
  out["clients"] = plan.clients;
  out["without"] = plan.without;
  if (!plan.script.empty()) {
    out["script"] = json::object{{"length", script_length(plan) / 1us},
                                 {"nodes", plan.nodes},
                                 {"shards", plan.shards},
                                 {"keys", json::array(kScriptKeys.begin(), kScriptKeys.end())},
                                 {"shardsOfKeys", shards_of_keys(plan)}};
  }
  out["texts"] = json::array(run.texts.begin(), run.texts.end());
  out["steps"] = numbers(run.steps);
  out["messages"] = numbers(run.messages);
  out["processes"] = numbers(run.processes);
  out["faults"] = numbers(run.faults);
  out["cuts"] = numbers(run.cuts);
  out["requests"] = numbers(run.requests);
  out["notes"] = numbers(run.notes);
  out["calls"] = numbers(run.calls);
  out["transactions"] = numbers(run.transactions);
  out["members"] = numbers(run.members);
  out["held"] = numbers(run.held);
  out["conditions"] = numbers(run.conditions);
  out["wrongAnswers"] = numbers(run.wrong_answers);
  for (const PagePart& rig : rig_commands()) {
    if (rig.file == run.plan().rig) out["commands"] = rig.text;
  }
  if (run.violation) {
    out["violation"] = json::object{{"steps", run.violation->steps},
                                    {"messages", run.violation->messages},
                                    {"at", run.violation->at}};
  }
  // The report is a JSON object already.
  return R"({"report":)" + report.to_json(0, replay) + "," + json::serialize(out).substr(1);
}

std::string assembled(std::string_view html, const std::string& data) {
  std::string page;
  for (const std::string_view line : split(part_named(html), '\n')) {
    if (line.starts_with("/* ") && line.ends_with(" */")) {
      page += part_named(line.substr(3, line.size() - 6));
    } else {
      page.append(line).append("\n");
    }
  }
  constexpr std::string_view kPlaceOfData = "/* data */";
  return page.replace(page.find(kPlaceOfData), kPlaceOfData.size(), escaped(data));
}

std::string page_of(const Recorder& run, const Report& report, const std::string& replay) {
  return assembled("page.html", data_of(run, report, replay));
}

}  // namespace drumlin::sim
