// ThreeClusters: the roles of three clusters as a value. The decisions are those of site/roles.h;
// the calls between them repeat what the room does around these. Each function is one durable step
// of a cluster, or one request with its answer, so a crash between any two changes nothing.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "site/roles.h"

namespace drumlin::site::test {

class ThreeClusters {
 public:
  static constexpr size_t kCount = 3;
  // A request that is lost is a step that is not taken.
  enum class Answer : uint8_t { kArrives, kIsLost };

  // A has the data, and B is its complete standby. C is empty. `with_copy`: A's directory was
  // copied before B began to follow.
  explicit ThreeClusters(bool with_copy = false);

  static std::string name(size_t cluster) { return {static_cast<char>('A' + cluster)}; }
  const shard::SiteRecord& record(size_t cluster) const { return site(cluster).record; }
  bool takes_writes(size_t cluster) const;
  // Those that it has a key of.
  std::vector<std::string> pairs_of(size_t cluster) const;
  bool has_address_of(size_t cluster, size_t other) const;
  // Whether it is a standby whose primary has given it up.
  bool was_detached(size_t cluster) const;
  const shard::SiteRecord& primary_of(size_t standby) const;

  // Commands of operators. A refusal changes nothing.
  void follow(size_t cluster, size_t primary, Answer answer);
  void command(size_t cluster, Result<ChangeSite> (*decide)(const SiteView&));
  void detach(size_t cluster);

  // The next step of the leader of shard 0, and the one that it takes if that lasts too long.
  void drive(size_t cluster, Answer answer);
  void time_out(size_t cluster);
  void greet(size_t cluster, const std::string& pair, Answer answer);

  void copy_directory(size_t cluster) { copy_ = {cluster, clusters_.at(cluster)}; }
  bool has_copy() const { return copy_.has_value(); }
  void start_from_copy();
  bool went_back() const { return went_back_; }
  bool was_promoted() const { return was_promoted_; }

  // Equal for values in which all steps have equal results.
  std::string fingerprint() const;

 private:
  struct Cluster {
    SiteView site;
    bool has_data = false;
  };
  const SiteView& site(size_t cluster) const { return clusters_.at(cluster).site; }
  void store(size_t cluster, std::optional<ChangeSite> change);
  uint64_t new_owner(size_t cluster) const;
  std::optional<size_t> address_in(size_t cluster, const std::string& pair) const;
  // The other site, if it accepts this cluster's key.
  std::optional<size_t> partner_of(size_t cluster) const;
  std::optional<Enrolled> ask_to_enrol(size_t cluster, size_t primary, const Enrol& request);
  void follow_cycle(size_t cluster, Answer answer);
  void ask_to_yield(size_t cluster, Answer answer);
  void take_over(size_t cluster, Answer answer);
  static void add_to_fingerprint(const Cluster& cluster, std::string& out);

  std::array<Cluster, kCount> clusters_;
  std::optional<std::pair<size_t, Cluster>> copy_;
  bool went_back_ = false;
  bool was_promoted_ = false;
};

}  // namespace drumlin::site::test
