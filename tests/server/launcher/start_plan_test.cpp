#include "server/launcher/start_plan.h"

#include <gtest/gtest.h>

#include "tests/server/launcher/probes.h"

namespace drumlin::server::test {
namespace {

using Probes = std::vector<std::optional<DriveProbe>>;

Settings settings_for(size_t directories) {
  Settings out;
  for (size_t i = 1; i <= directories; ++i)
    out.directories.push_back("/d" + std::to_string(i));
  return out;
}

// "new 1 2 3", "used", "waits", or the refusal.
std::string planned(const Probes& probes, bool is_patient = false) {
  const auto plan = plan_start(settings_for(probes.size()), probes, is_patient);
  if (!plan.ok()) return plan.status().message();
  const std::optional<StartPlan>& start = *plan;
  if (!start) return "waits";
  std::string out = start->first_nodes.empty() ? "used" : "new";
  for (const NodeId node : start->first_nodes)
    out += " " + node.to_string();
  return out;
}

TEST(StartPlan, AnInterruptedFirstStartKeepsTheLabelsThatItHasWritten) {
  EXPECT_EQ(planned({empty_drive(1), empty_drive(2), empty_drive(3)}), "new 1 2 3");
  EXPECT_EQ(planned({labelled_drive(3), empty_drive(5), labelled_drive(1), empty_drive(6)}),
            "new 3 2 1 4");
}

// Each drive is empty, labelled, used or silent.
TEST(StartPlan, NothingIsLabelledOnceADriveHasDataOrWhileOneIsSilent) {
  for (unsigned states = 0; states < 256; ++states) {
    Probes probes;
    bool has_data = false;
    bool is_silent = false;
    for (uint64_t node = 1; node <= 4; ++node) {
      const unsigned state = (states >> (2 * (node - 1))) & 3U;
      const Probes choices = {empty_drive(node), labelled_drive(node), used_drive(node), {}};
      probes.push_back(choices.at(state));
      has_data = has_data || state == 2;
      is_silent = is_silent || state == 3;
    }
    const char* const without_data = is_silent ? "waits" : "new 1 2 3 4";
    EXPECT_EQ(planned(probes), has_data ? "used" : without_data) << states;
    EXPECT_EQ(planned(probes, /*is_patient=*/true) == "waits", is_silent) << states;
  }
}

TEST(StartPlan, OneForeignDriveIsLeftOutButAMixtureIsRefused) {
  const MachineRecord other = record_of_four("other");
  const Probes one = {used_drive(1, other), used_drive(2), used_drive(3), used_drive(4)};
  EXPECT_EQ(plan_start(settings_for(4), one, false)->value_or(StartPlan()).record.id, "ours");
  EXPECT_TRUE(planned({used_drive(1, other), used_drive(2, other), used_drive(3), used_drive(4)})
                  .contains("different servers: /d1 /d2; and /d3 /d4"));
}

TEST(StartPlan, AFirstStartRefusesWhatMayBeAMistake) {
  const auto with = [](void (*change)(DriveProbe&)) {
    DriveProbe third = empty_drive(3);
    change(third);
    return planned({empty_drive(1), empty_drive(2), third});
  };
  EXPECT_TRUE(with([](DriveProbe& p) { p.has_minio_data = true; }).contains("--beside-minio"));
  EXPECT_TRUE(with([](DriveProbe& p) { p.missing_mount = "/d3"; }).contains("not mounted"));
  EXPECT_TRUE(with([](DriveProbe& p) { p.has_single_node = true; }).contains("single node"));
  EXPECT_TRUE(with([](DriveProbe& p) { p.file_system = 1; }).contains("the same directory"));
  EXPECT_TRUE(with([](DriveProbe& p) { p.has_label = true; }).contains("damaged"));
  EXPECT_TRUE(with([](DriveProbe& p) { p.store_inode = 1; }).contains("label is missing"));
  EXPECT_TRUE(planned({empty_drive(1), empty_drive(2)}).contains("at least three"));
}

TEST(StartPlan, TheNumberOfDrivesCannotGrow) {
  EXPECT_TRUE(planned({used_drive(1), used_drive(2), used_drive(3), used_drive(4), empty_drive(5)})
                  .contains("has 4 drives, not 5"));
}

TEST(StartPlan, ADriveThatWasAwayDoesNotBringRetiredKeysBack) {
  MachineRecord later = record_of_four();
  later.access_key = later.secret_key = "";
  const Probes probes = {used_drive(1), used_drive(2), used_drive(3), used_drive(4, later)};
  const auto plan = plan_start(settings_for(4), probes, false);
  EXPECT_EQ(plan->value_or(StartPlan{record_of_four()}).record.secret_key, "");
}

}  // namespace
}  // namespace drumlin::server::test
