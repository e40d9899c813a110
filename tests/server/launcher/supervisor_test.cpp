#include "server/launcher/supervisor.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <utility>

#include "tests/server/launcher/probes.h"

namespace drumlin::server::test {
namespace {

using node::Fitness;

// Stands for the launcher, its watchers and its nodes.
struct FourDrives final : Supervisor::Actions {
  explicit FourDrives(std::array<DriveProbe, 4> first = {used_drive(1), used_drive(2),
                                                         used_drive(3), used_drive(4)})
      : probes(std::move(first)),
        supervisor({{"/d1", "/d2", "/d3", "/d4"}, record_of_four()}, *this) {}

  void start_node(size_t drive, NodeId node) override {
    done += fmt::format("start {} on /d{};", node.value(), drive + 1);
    reports.at(drive) = Fitness::kReady;
    probes.at(drive).store_inode = 7;
  }
  void stop_node(size_t drive) override { done += fmt::format("stop /d{};", drive + 1); }
  void kill_node(size_t drive) override { done += fmt::format("kill /d{};", drive + 1); }
  void abandon_node(size_t drive) override {
    done += fmt::format("abandon /d{};", drive + 1);
    reports.at(drive).reset();
  }
  void write_label(size_t drive, const LabelOrder& order) override {
    if (!order.seen.has_label) done += fmt::format("label /d{};", drive + 1);
    probes.at(drive).has_label = true;
    probes.at(drive).label = order.label;
  }
  void say(const std::string& /*text*/) override {}

  // Returns the actions since the last call.
  std::string run_for(Duration span) {
    for (Duration passed{}; passed < span; passed += 100ms) {
      for (size_t i = 0; i < 4; ++i) {
        supervisor.on_probe(i, probes.at(i));
        if (const std::optional<Fitness> fitness = reports.at(i))
          supervisor.on_report(i, *fitness, supervisor.view_for(i).serves_api);
      }
      supervisor.step(100ms);
    }
    return std::exchange(done, {});
  }
  void end(size_t drive, const std::string& why = {}) {
    reports.at(drive).reset();
    supervisor.on_exit(drive, why);
  }
  [[nodiscard]] node::MachineDrive drive(size_t index) const {
    return supervisor.view_for(0).drives.at(index);
  }
  // The drives whose nodes have that port, as "124".
  [[nodiscard]] std::string serving(bool node::MachineView::*port) const {
    std::string out;
    for (size_t i = 0; i < 4; ++i)
      out += supervisor.view_for(i).*port ? std::to_string(i + 1) : "";
    return out;
  }

  std::array<DriveProbe, 4> probes;
  std::array<std::optional<Fitness>, 4> reports;
  std::string done;
  Supervisor supervisor;
};

constexpr auto kS3 = &node::MachineView::serves_s3;
constexpr auto kApi = &node::MachineView::serves_api;

TEST(Supervisor, ADriveHasTheNodeOfItsLabelWhateverItsPath) {
  FourDrives machine({used_drive(3), used_drive(1), used_drive(4), used_drive(2)});
  EXPECT_EQ(machine.run_for(1s), "start 3 on /d1;start 1 on /d2;start 4 on /d3;start 2 on /d4;");
  EXPECT_TRUE(machine.supervisor.was_ready());
  EXPECT_EQ(DriveLabel::decode(machine.probes[3].label)->machine.places[2].path, "/d1");
}

TEST(Supervisor, AnEmptiedDriveStopsItsNodeAndIsLabelledOnlyOnRequest) {
  FourDrives machine;
  machine.run_for(1s);
  machine.probes[2] = empty_drive(3);
  EXPECT_EQ(machine.run_for(1s), "stop /d3;");
  EXPECT_EQ(machine.serving(kS3), "124");
  machine.end(2);
  EXPECT_EQ(machine.run_for(10min), "");
  EXPECT_EQ(machine.drive(2).problem, "the drive /d3 is empty");
  machine.supervisor.on_format_request(NodeId(2));
  EXPECT_EQ(machine.run_for(1s), "");
  machine.supervisor.on_format_request(NodeId(3));
  EXPECT_EQ(machine.run_for(1s), "label /d3;start 3 on /d3;");
}

TEST(Supervisor, AMountPointWithoutItsDriveIsNeverLabelled) {
  FourDrives machine({used_drive(1), used_drive(2), empty_drive(9), used_drive(4)});
  machine.probes[2].is_mount_point = false;
  machine.run_for(1s);
  machine.supervisor.on_format_request(NodeId(3));
  EXPECT_EQ(machine.run_for(1s), "");
  EXPECT_EQ(machine.drive(2).problem, "the drive /d3 is not mounted");
  machine.probes[2] = used_drive(3);
  EXPECT_EQ(machine.run_for(1s), "start 3 on /d3;");
}

TEST(Supervisor, ADriveThatHasKeptOnlyItsLabelIsReplacedLikeAnEmptyOne) {
  FourDrives machine;
  machine.run_for(1s);
  machine.probes[2].store_inode = 0;
  EXPECT_EQ(machine.run_for(1s), "stop /d3;");
  machine.end(2);
  EXPECT_EQ(machine.run_for(1min), "");
  EXPECT_EQ(machine.drive(2).problem, "the drive /d3 has lost its data");
  machine.supervisor.on_format_request(NodeId(3));
  EXPECT_EQ(machine.run_for(100ms), "start 3 on /d3;");
}

TEST(Supervisor, AMountPointIsRecognizedAtAnotherPath) {
  FourDrives machine({used_drive(1), used_drive(2), used_drive(4), empty_drive(9)});
  machine.probes[0].parent_file_system = 9;
  machine.probes[3].is_mount_point = false;
  machine.run_for(1s);
  EXPECT_EQ(machine.drive(3).problem, "the drive /d4 is not mounted");
}

TEST(Supervisor, ANodeThatCannotDieDoesNotBlockItsNewDrive) {
  FourDrives machine;
  machine.run_for(1s);
  machine.probes[2] = empty_drive(9);
  machine.run_for(1s);
  machine.supervisor.on_format_request(NodeId(3));
  EXPECT_EQ(machine.run_for(20s), "label /d3;kill /d3;abandon /d3;start 3 on /d3;");
}

TEST(Supervisor, DrivesThatAreMountedLateEndAServerWithTheWrongRecord) {
  MachineRecord without_keys = record_of_four();
  without_keys.access_key = without_keys.secret_key = "";
  FourDrives stale({used_drive(1), empty_drive(2), empty_drive(3), empty_drive(4)});
  stale.run_for(1s);
  EXPECT_TRUE(stale.supervisor.check().ok());
  stale.supervisor.on_probe(1, used_drive(2, without_keys));
  EXPECT_TRUE(stale.supervisor.check().message().contains("retired"));

  FourDrives founded;
  founded.run_for(1s);
  for (size_t drive = 0; drive < 3; ++drive) {
    EXPECT_TRUE(founded.supervisor.check().ok());
    founded.supervisor.on_probe(drive, used_drive(drive + 1, record_of_four("other")));
  }
  EXPECT_FALSE(founded.supervisor.check().ok());
}

TEST(Supervisor, AnEmptyDriveStandsForANodeOnlyIfThatIsCertain) {
  FourDrives one({used_drive(3), used_drive(2), empty_drive(9), used_drive(4)});
  one.run_for(1s);
  EXPECT_EQ(one.drive(2).node, NodeId(1));
  FourDrives two({used_drive(3), used_drive(4), empty_drive(8), empty_drive(9)});
  two.run_for(1s);
  EXPECT_EQ(two.drive(2).node, NodeId());
  EXPECT_FALSE(two.drive(2).may_be_formatted);
}

TEST(Supervisor, TwoDrivesOfOneNodeNeverRunTogether) {
  FourDrives machine({used_drive(1), used_drive(1), used_drive(3), used_drive(4)});
  EXPECT_EQ(machine.run_for(1s), "start 1 on /d1;start 3 on /d3;start 4 on /d4;");
  machine.end(0, "this disk is outdated");
  EXPECT_EQ(machine.run_for(1min), "start 1 on /d2;");
}

TEST(Supervisor, ANodeThatKeepsFailingStartsAfterGrowingPauses) {
  FourDrives machine;
  machine.run_for(1s);
  for (const Duration pause : {1s, 2s, 4s, 8s, 16s, 30s, 30s}) {
    if (pause == 1s) {
      machine.end(1, "no space");
      machine.run_for(500ms);
    }
    machine.end(1, "no space");
    EXPECT_EQ(machine.run_for(pause - 100ms), "");
    EXPECT_TRUE(machine.drive(1).problem.contains("no space"));
    EXPECT_EQ(machine.run_for(100ms), "start 2 on /d2;");
  }
  EXPECT_TRUE(machine.supervisor.check().ok());
}

TEST(Supervisor, ThePortsGoToTheFittestNodesAndStayOpenIfNoneIsReady) {
  FourDrives machine;
  machine.run_for(1s);
  EXPECT_EQ(machine.serving(kS3), "1234");
  EXPECT_EQ(machine.serving(kApi), "1");
  machine.reports[0] = Fitness::kDiskHangs;
  machine.run_for(100ms);
  EXPECT_EQ(machine.serving(kApi), "12") << "the port is never closed";
  machine.run_for(1s);
  EXPECT_EQ(machine.serving(kApi), "2");
  machine.reports[1] = machine.reports[2] = machine.reports[3] = Fitness::kNotReady;
  machine.run_for(1s);
  EXPECT_EQ(machine.serving(kS3), "234");
  EXPECT_EQ(machine.serving(kApi), "2");
}

TEST(Supervisor, ASilentNodeIsKilledUnlessAllAreSilent) {
  FourDrives machine;
  machine.run_for(1s);
  const auto reports = std::exchange(machine.reports, {});
  EXPECT_EQ(machine.run_for(1min), "");
  EXPECT_EQ(machine.serving(kS3), "1234");
  machine.reports[0] = reports[0];
  EXPECT_EQ(machine.run_for(1s), "") << "the others get time to wake up too";
  machine.reports = reports;
  machine.run_for(1s);
  machine.reports[3].reset();
  EXPECT_EQ(machine.run_for(Supervisor::kMaxNodeSilence + 1s), "kill /d4;");
}

}  // namespace
}  // namespace drumlin::server::test
