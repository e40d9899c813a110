#include "sim/rigs/bodies/draw.h"

#include <array>
#include <map>
#include <string>
#include <vector>

#include "bodies/kv/kv_body_store.h"

namespace drumlin::sim {
namespace {

enum class Kind : uint8_t {
  kWrite,
  kChunk,
  kGet,
  kFlush,
  kTidy,
  kView,
  kRead,
  kCompact,
  kMeanwhile,
  kRestart,
  kCrash,
  kFail,
  kFull,
  kFlip,
  kRepair,
  kRefuse,
};
constexpr size_t kKinds = 16;
using Profile = std::array<uint32_t, kKinds>;

// Swarm testing: each profile stresses some kinds of commands and omits others.
constexpr std::array<Profile, 8> kProfiles = {{
    // In the order of Kind.
    {30, 6, 10, 8, 14, 6, 8, 3, 8, 3, 2, 1, 1, 1, 1, 2},  // some of all
    {40, 0, 8, 6, 24, 8, 12, 4, 0, 0, 0, 0, 0, 0, 0, 0},  // readers
    {30, 4, 4, 8, 20, 4, 4, 4, 24, 0, 0, 0, 0, 0, 0, 1},  // concurrency
    {30, 6, 2, 8, 16, 0, 0, 4, 0, 8, 8, 0, 0, 0, 0, 0},   // crashes
    {30, 6, 2, 8, 16, 2, 2, 4, 14, 4, 8, 0, 0, 0, 0, 0},  // crashes and concurrency
    {30, 4, 6, 6, 14, 3, 4, 4, 2, 1, 1, 8, 0, 0, 3, 0},   // failed calls
    {34, 4, 4, 5, 16, 2, 2, 4, 2, 2, 1, 0, 8, 0, 0, 0},   // full disks
    {30, 4, 8, 6, 14, 4, 6, 4, 2, 3, 1, 0, 0, 8, 6, 0},   // damage
}};

constexpr uint64_t kPieceBytes = bodies::KvBodyStore::kPieceBytes;

class Drawing {
 public:
  explicit Drawing(Rng rng) : rng_(rng) {}

  Schedule draw() {
    Schedule out = {first_line()};
    const Profile& profile = rng_.pick(kProfiles);
    const uint64_t max = largest_ > kPieceBytes ? 15 : 63;
    for (uint64_t commands = rng_.log_uniform(8, max); commands > 0; --commands)
      out.push_back(command(static_cast<Kind>(draw_weighted(rng_, profile))));
    return out;
  }

 private:
  std::string first_line() {
    constexpr std::array<const char*, 8> kEngines = {"segment", "segment", "lz4",  "zstd",
                                                     "file",    "file",    "file", "plain"};
    constexpr std::array<uint32_t, 4> kMin = {0, 13, 64, 512};
    constexpr std::array<uint32_t, 3> kWaste = {20, 50, 80};
    const std::string engine = rng_.pick(kEngines);
    std::string out = "bodies " + engine + number(" seed=", rng_.below(1000));
    many_ = rng_.between(2, 12);
    stride_ = rng_.log_uniform(1, 64);
    // A body of several pieces takes as long as a whole schedule of small ones.
    largest_ = rng_.chance(1, 50) ? 2 * kPieceBytes + 1 : rng_.log_uniform(64, 4096);
    if (engine == "plain") return out;
    const uint32_t min = rng_.pick(kMin);
    if (engine != "file") out += number(" least-bytes=", min);
    if (rng_.chance(1, 4)) out += " uncached=100";
    if (engine == "file") {
      out += number(" chunk-bytes=", chunk_bytes_);
      return out + number(" tidy-rows=", rng_.log_uniform(1, 8));
    }
    out += number(" segment-bytes=", rng_.log_uniform(256, 16'384));
    out += number(" open-files=", rng_.log_uniform(1, 8));
    return out + number(" waste-percent=", rng_.pick(kWaste));
  }

  static std::string number(const char* what, uint64_t n) { return what + std::to_string(n); }

  std::string body() {
    const uint64_t shard = rng_.chance(1, 6) ? 2 : 1;
    const uint64_t generation = rng_.chance(1, 8) ? 2 : 1;
    std::string out = number("", shard) + number(".", generation);
    out += number(".", stride_ * rng_.between(1, many_));
    return out + (rng_.chance(1, 6) ? ".1" : ".0");
  }
  std::string chunk() {
    const std::string large = number("1.0.", rng_.between(1, 2));
    return large + number(".", rng_.below(4));
  }
  // Usually a body that was written before.
  std::string any_body() {
    if (!written_.empty() && rng_.chance(3, 4)) return rng_.pick(written_);
    return rng_.chance(1, 5) ? chunk() : body();
  }

  std::string bytes(uint64_t max) {
    const uint64_t size = rng_.chance(1, 3) ? max : rng_.log_uniform(1, max + 1) - 1;
    const char* const kind = rng_.chance(1, 3) ? "t" : "n";
    return number("=", size) + number(kind, rng_.below(3));
  }

  // A new body, or a rewrite of an existing one.
  std::string put_body() {
    if (!bodies_.empty() && rng_.chance(1, 5)) return rng_.pick(bodies_);
    written_.push_back(body());
    bodies_.push_back(written_.back() + bytes(largest_));
    return bodies_.back();
  }
  // A chunk has the same bytes whenever it is written.
  std::string put_chunk() {
    written_.push_back(chunk());
    const std::string content = bytes(chunk_bytes_);
    const auto [known, fresh] = chunks_.emplace(written_.back(), content);
    return known->first + known->second;
  }

  std::string write() {
    std::string out = "write";
    constexpr std::array<const char*, 4> kLabels = {"a/b", "a/c+d", "b/%", "a/"};
    if (rng_.chance(1, 3)) out += std::string(" label=") + rng_.pick(kLabels);
    for (uint64_t changes = rng_.log_uniform(1, 6); changes > 0; --changes) {
      if (rng_.chance(2, 5)) {
        out += " -" + any_body();
      } else {
        out += " " + put_body();
      }
    }
    return out;
  }

  std::string reading() {
    const std::string slot = number(" ", rng_.below(3));
    switch (rng_.below(4)) {
      case 0:
        return "close" + slot;
      case 1:
        return "read" + slot + " " + any_body();
      default:
        return "walk" + slot + number(" ", rng_.log_uniform(1, 16));
    }
  }

  std::string get() {
    const std::string out = "get " + any_body();
    if (rng_.chance(2, 3)) return out;
    const uint64_t first = rng_.below(largest_ + 1);
    if (rng_.chance(1, 3)) return out + number(" ", first);
    return out + number(" ", first) + number(" ", rng_.log_uniform(1, largest_ + 1) - 1);
  }

  std::string open() {
    const char* const kind = rng_.chance(3, 4) ? "view" : "cursor";
    return kind + number(" ", rng_.below(3));
  }

  std::string compact() {
    return rng_.chance(1, 4) ? "compact" : "compact" + number(" ", rng_.between(1, 60));
  }

  std::string meanwhile() {
    const std::string out = "meanwhile" + number(" ", rng_.log_uniform(1, 16)) + " ";
    switch (rng_.below(10)) {
      case 0:
        return out + "flush";
      case 1:
        return out + compact();
      case 2:
        return out + open();
      case 3:
        return out + get();
      case 4:
        return out + reading();
      case 5:
        return "meanwhile 0 tidy" + number(" ", rng_.log_uniform(1, 16));
      case 6:
        return out + "chunk " + put_chunk();
      default:
        return out + write();
    }
  }

  std::string crash() {
    const uint64_t call = rng_.log_uniform(1, 64);
    return "crash" + number(" ", call) + (rng_.chance(2, 3) ? " power" : "");
  }

  std::string failure() {
    constexpr std::array<const char*, 4> kCalls = {"read", "read", "write", "sync"};
    const std::string calls = rng_.pick(kCalls);
    const uint64_t call = rng_.log_uniform(1, 32);
    return "fail " + calls + number(" ", call) + number(" ", rng_.between(1, 3));
  }

  std::string command(Kind kind) {
    switch (kind) {
      case Kind::kWrite:
        return write();
      case Kind::kChunk:
        if (rng_.chance(1, 3)) return "sync-log";
        return "chunk " + put_chunk();
      case Kind::kGet:
        return get();
      case Kind::kFlush:
        return rng_.chance(1, 4) ? "flush-ahead" : "flush";
      case Kind::kTidy:
        return "tidy" + number(" ", rng_.log_uniform(1, 16));
      case Kind::kView:
        return open();
      case Kind::kRead:
        return reading();
      case Kind::kCompact:
        return compact();
      case Kind::kMeanwhile:
        if (rng_.chance(1, 6)) return "race -" + any_body();
        return meanwhile();
      case Kind::kRestart:
        if (rng_.chance(1, 5)) return "upgrade";
        return rng_.chance(1, 2) ? "restart" : "power";
      case Kind::kCrash:
        return crash();
      case Kind::kFail:
        return failure();
      case Kind::kFull:
        return rng_.chance(1, 3) ? "room" : "full" + number(" ", rng_.log_uniform(1, 8192) - 1);
      case Kind::kFlip: {
        const uint64_t where = rng_.below(1 << 20);
        return "flip" + number(" ", where) + number(" ", rng_.below(8));
      }
      case Kind::kRepair:
        return rng_.chance(1, 3) ? "scrub" : "repair";
      case Kind::kRefuse:
        return "refuse" + number(" ", rng_.between(1, 4));
    }
    DRUMLIN_UNREACHABLE("kind");
  }

  Rng rng_;
  uint64_t many_ = 1;     // indexes of bodies
  uint64_t stride_ = 1;   // between them, so that they lie in several ranges of a summary
  uint64_t largest_ = 1;  // body
  const uint64_t chunk_bytes_ = 512;
  std::vector<std::string> written_;
  std::vector<std::string> bodies_;  // with their bytes
  std::map<std::string, std::string> chunks_;
};

}  // namespace

Schedule draw_bodies(Rng rng) {
  return Drawing(rng).draw();
}

}  // namespace drumlin::sim
