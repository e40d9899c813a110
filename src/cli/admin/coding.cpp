// `drumlin admin coding`, and what `drumlin admin status` says of coding and drives.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/text/uri.h"
#include "cli/admin/capacity.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

constexpr Duration kCodingPoll = 500ms;
// Each request makes all leaders count again, so the pauses between them grow.
constexpr Duration kMinHurryPause = 5s;
constexpr Duration kMaxHurryPause = 60s;

std::string cost_text(const json::value& coding) {
  if (count_in(coding, "object_bytes") == 0) return "nothing is stored";
  return fmt::format("{} take {}, or {:.2f} per byte",
                     format_bytes(count_in(coding, "object_bytes")),
                     format_bytes(count_in(coding, "stored_bytes")),
                     coding.at("cost_per_byte").to_number<double>());
}

std::string bodies_text(const json::value& coding, const std::string& kind) {
  return fmt::format("{} bodies, {}", count_in(coding, kind + "_bodies"),
                     format_bytes(count_in(coding, kind + "_bytes")));
}

void print_scheme(const json::value& coding) {
  fmt::print("Erasure coding is {}.\n", text_in(coding, "scheme"));
  for (const json::value& note : coding.at("notes").as_array())
    fmt::print("{}\n", std::string_view(note.as_string()));
}

void print_coding_state(const json::value& coding) {
  fmt::print("objects:    {}\ncoded:      {}\nto convert: {}\n", cost_text(coding),
             bodies_text(coding, "coded"), bodies_text(coding, "backlog"));
  if (count_in(coding, "fragments_to_restore") + count_in(coding, "moving_slots") > 0) {
    fmt::print("to restore: {} fragments; {} slots are moving\n",
               count_in(coding, "fragments_to_restore"), count_in(coding, "moving_slots"));
  }
  if (const uint64_t shards = count_in(coding, "uncounted_shards"); shards > 0)
    fmt::print("{} shards have not counted yet, so these numbers may be too low.\n", shards);
  fmt::print("{}", warnings_of(coding));
}

// Follows the conversion until no body is left. It asks for it again when nothing progresses: a
// leader that has restarted has forgotten the request, and newer bodies wait for their age.
class Conversion {
 public:
  Conversion(Runtime& runtime, const Settings& settings)
      : runtime_(runtime),
        settings_(settings),
        progress_(runtime),
        progressed_at_(runtime.clock().now()) {}

  Result<bool> is_done(const json::value& coding) {
    const uint64_t uncounted = count_in(coding, "uncounted_shards");
    if (uncounted == 0 && count_in(coding, "backlog_bodies") == 0) {
      fmt::print("All large bodies are converted.\n");
      print_coding_state(coding);
      return true;
    }
    progress_.show(fmt::format(
        "to convert: {}{}\n{}", bodies_text(coding, "backlog"),
        uncounted == 0 ? "" : fmt::format("; {} shards have not counted yet", uncounted),
        warnings_of(coding)));
    const Instant now = runtime_.clock().now();
    const uint64_t backlog = count_in(coding, "backlog_bytes");
    if (backlog < backlog_ || uncounted < uncounted_) progressed_at_ = now;
    backlog_ = backlog;
    uncounted_ = uncounted;
    if (now - progressed_at_ < pause_) return false;
    // A failure is tried again after the next pause.
    ask_api(runtime_, settings_, "POST", "/v1/coding?now").status().ignore();
    progressed_at_ = runtime_.clock().now();
    pause_ = std::min(2 * pause_, kMaxHurryPause);
    return false;
  }

 private:
  Runtime& runtime_;
  const Settings& settings_;
  ProgressLines progress_;
  Instant progressed_at_;
  Duration pause_ = kMinHurryPause;
  uint64_t backlog_ = 0;
  uint64_t uncounted_ = 0;
};

std::string drives_in_status(const json::array& drives) {
  std::map<std::string, size_t> states;
  uint64_t free = 0;
  uint64_t total = 0;
  for (const json::value& drive : drives) {
    ++states[text_in(drive, "state")];
    if (!drive.as_object().contains("free_bytes")) continue;
    free += count_in(drive, "free_bytes");
    total += count_in(drive, "total_bytes");
  }
  std::string out = "data drives:";
  for (const auto& [state, number] : states)
    out += fmt::format(" {} {},", number, state);
  return fmt::format("{} {} of {} free\n", out, format_bytes(free), format_bytes(total));
}

}  // namespace

int run_admin_coding(const Settings& settings, const std::string& scheme, bool now,
                     ClusterOutput output) {
  std::string query = now ? "?now" : "";
  if (!scheme.empty()) query += (now ? "&scheme=" : "?scheme=") + percent_encode(scheme);
  const auto report = [&](Runtime& runtime, const json::value& coding) -> Status {
    print_scheme(coding);
    const bool unused =
        text_in(coding, "scheme") == "off" &&
        count_in(coding, "coded_bodies") + count_in(coding, "uncounted_shards") == 0;
    if (query.empty() || (unused && !now)) {
      print_coding_state(coding);
    } else if (!now || output.no_wait) {
      fmt::print("Bodies are converted in the background; `drumlin admin coding` shows how far.\n");
    } else {
      Conversion conversion(runtime, settings);
      return await_answer(runtime, settings, "/v1/coding", kCodingPoll,
                          [&](const json::value& state) { return conversion.is_done(state); });
    }
    return {};
  };
  if (!scheme.empty())
    return run_costly_request(settings, "POST", "/v1/coding" + query, output, report);
  return run_request(settings, now ? "POST" : "GET", "/v1/coding" + query, output.json, report);
}

std::string capacity_in_status(const json::value& status) {
  std::string out;
  if (const json::value* const drives = status.as_object().if_contains("drives"))
    out += drives_in_status(drives->as_array());
  if (const json::value* const coding = status.as_object().if_contains("coding")) {
    out += fmt::format("erasure coding {}, in the shards led here: {}; to convert: {}\n",
                       text_in(*coding, "scheme"), cost_text(*coding),
                       bodies_text(*coding, "backlog"));
  }
  return out;
}

}  // namespace drumlin::cli
