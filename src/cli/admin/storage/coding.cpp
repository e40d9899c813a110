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

std::string cost_text(const schema::Coding& coding) {
  if (coding.object_bytes == 0) return "nothing is stored";
  return fmt::format("{} take {}, or {:.2f} per byte", format_bytes(coding.object_bytes),
                     format_bytes(coding.stored_bytes), coding.cost_per_byte);
}

std::string bodies_text(uint64_t bodies, uint64_t bytes) {
  return fmt::format("{} bodies, {}", bodies, format_bytes(bytes));
}

void print_scheme(const schema::Coding& coding) {
  fmt::print("Erasure coding is {}.\n", coding.scheme);
  for (const std::string& note : coding.notes.value())
    fmt::print("{}\n", note);
}

void print_coding_state(const schema::Coding& coding) {
  fmt::print("objects:    {}\ncoded:      {}\nto convert: {}\n", cost_text(coding),
             bodies_text(coding.coded_bodies, coding.coded_bytes),
             bodies_text(coding.backlog_bodies, coding.backlog_bytes));
  if (coding.fragments_to_restore + coding.moving_slots > 0) {
    fmt::print("to restore: {} fragments; {} slots are moving\n", coding.fragments_to_restore,
               coding.moving_slots);
  }
  if (const uint64_t shards = coding.uncounted_shards.value(); shards > 0)
    fmt::print("{} shards have not counted yet, so these numbers may be too low.\n", shards);
  fmt::print("{}", warning_lines(coding.warnings.value()));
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

  Result<bool> is_done(const schema::Coding& coding) {
    const uint64_t uncounted = coding.uncounted_shards.value();
    if (uncounted == 0 && coding.backlog_bodies == 0) {
      fmt::print("All large bodies are converted.\n");
      print_coding_state(coding);
      return true;
    }
    progress_.show(fmt::format(
        "to convert: {}{}\n{}", bodies_text(coding.backlog_bodies, coding.backlog_bytes),
        uncounted == 0 ? "" : fmt::format("; {} shards have not counted yet", uncounted),
        warning_lines(coding.warnings.value())));
    const Instant now = runtime_.clock().now();
    const uint64_t backlog = coding.backlog_bytes;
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

std::string drives_in_status(const std::vector<schema::Drive>& drives) {
  std::map<std::string, size_t> states;
  uint64_t free = 0;
  uint64_t total = 0;
  for (const schema::Drive& drive : drives) {
    ++states[drive.state];
    free += drive.free_bytes.value_or(0);
    total += drive.total_bytes.value_or(0);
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
  const auto report = [&](Runtime& runtime, const schema::Coding& coding) -> Status {
    print_scheme(coding);
    const bool unused =
        coding.scheme == "off" && coding.coded_bodies + coding.uncounted_shards.value() == 0;
    if (query.empty() || (unused && !now)) {
      print_coding_state(coding);
    } else if (!now || output.no_wait) {
      fmt::print("Bodies are converted in the background; `drumlin admin coding` shows how far.\n");
    } else {
      Conversion conversion(runtime, settings);
      return await_answer(runtime, settings, "/v1/coding", kCodingPoll,
                          [&](const schema::Coding& state) { return conversion.is_done(state); });
    }
    return {};
  };
  if (!scheme.empty())
    return run_costly_request(settings, "POST", "/v1/coding" + query, output, report);
  return run_request(settings, now ? "POST" : "GET", "/v1/coding" + query, output.json, report);
}

std::string capacity_in_status(const schema::NodeStatus& status) {
  std::string out = status.drives.empty() ? "" : drives_in_status(status.drives);
  if (const std::optional<schema::Coding>& coding = status.coding) {
    out += fmt::format("erasure coding {}, in the shards led here: {}; to convert: {}\n",
                       coding->scheme, cost_text(*coding),
                       bodies_text(coding->backlog_bodies, coding->backlog_bytes));
  }
  if (status.packing) out += packing_in_status(*status.packing);
  return out;
}

}  // namespace drumlin::cli
