#include "sim/rigs/bodies/commands.h"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include "base/codec.h"
#include "base/rng.h"
#include "base/text/text.h"

namespace drumlin::sim {
namespace {

using bodies::BodyKey;

// The words of a line, one after the other.
class Words {
 public:
  explicit Words(const std::string& line) : line_(line), rest_(line) {}

  bool more() const { return !rest_.empty(); }
  std::string_view all() { return std::exchange(rest_, {}); }
  std::string_view next() {
    if (rest_.empty()) fail("it lacks a word");
    const size_t end = std::min(rest_.find(' '), rest_.size());
    const std::string_view word = rest_.substr(0, end);
    rest_.remove_prefix(std::min(end + 1, rest_.size()));
    return word;
  }
  uint64_t number() { return number(next()); }
  uint64_t number(std::string_view word) const {
    const auto out = parse_unsigned(word);
    if (!out) fail("no number: " + std::string(word));
    return *out;
  }
  uint32_t small() { return small(next()); }
  uint32_t small(std::string_view word) const { return static_cast<uint32_t>(number(word)); }
  BodyKey body() { return body(next()); }
  BodyKey body(std::string_view word) const {
    std::array<uint64_t, 4> parts{};
    for (uint64_t& part : parts) {
      const size_t end = std::min(word.find('.'), word.size());
      part = number(word.substr(0, end));
      word.remove_prefix(std::min(end + 1, word.size()));
    }
    if (!word.empty() || parts[0] > UINT16_MAX) fail("no body");
    return {static_cast<uint32_t>(parts[0]), static_cast<uint32_t>(parts[1]), parts[2],
            static_cast<uint32_t>(parts[3])};
  }
  [[noreturn]] void fail(const std::string& why) const {
    throw std::invalid_argument("\"" + line_ + "\": " + why);
  }

 private:
  const std::string& line_;
  std::string_view rest_;
};

// Expands "3000t2". Bodies with different numbers differ from the first byte on.
Text parse_bytes(const Words& words, std::string_view word) {
  const size_t kind = word.find_first_of("tn");
  if (kind == std::string_view::npos) words.fail("no bytes: " + std::string(word));
  const uint64_t size = words.number(word.substr(0, kind));
  const uint64_t content = words.number(word.substr(kind + 1));
  constexpr uint64_t kMax = 1 << 20;
  if (size > kMax) words.fail("too many bytes");
  Rng rng(content);
  const uint64_t first = rng.next();
  std::string out(size + sizeof(uint64_t), '\0');
  for (size_t at = 0; at < size; at += sizeof(uint64_t))
    store_le(out.data() + at, word[kind] == 'n' ? rng.next() : first + at / 64);
  out.resize(size);
  return std::make_shared<const std::string>(std::move(out));
}

// A body may replace one with more pieces, which are removed first.
class ChangeParser {
 public:
  ChangeParser(Words& words, const Contents& before, bool logged) : words_(words), before_(before) {
    out_.logged = logged;
  }
  Change parse() {
    while (words_.more()) {
      const std::string_view word = words_.next();
      if (word.starts_with("label=")) {
        out_.batch.set_label(std::string(word.substr(6)));
      } else if (word.starts_with('-')) {
        drop(words_.body(word.substr(1)));
      } else {
        const size_t end = std::min(word.find('='), word.size() - 1);
        put(words_.body(word.substr(0, end)), parse_bytes(words_, word.substr(end + 1)));
      }
    }
    return std::move(out_);
  }

 private:
  uint64_t size_of(const std::string& key) const {
    if (const auto put = out_.put.find(key); put != out_.put.end()) return put->second->size();
    const auto body = before_.bodies.find(key);
    return body == before_.bodies.end() ? 0 : body->second->size();
  }
  void drop(const BodyKey& body) {
    const std::string key = BodyModel::key_of(body);
    store_.drop(body, size_of(key), out_.batch).ignore();  // never fails
    out_.put.erase(key);
    out_.dropped.push_back(key);
  }
  void put(const BodyKey& body, const Text& bytes) {
    const std::string key = BodyModel::key_of(body);
    if (out_.logged != BodyModel::is_chunk(key)) words_.fail("chunks are logged, and only these");
    if (size_of(key) > bytes->size()) drop(body);
    Buffer buffer = *bytes;
    if (bytes->size() % 2 == 1) {  // as bodies come from a socket
      buffer = BufferPool().take_for_body(bytes->size());
      bytes->copy(buffer.bytes().data(), bytes->size());
    }
    store_.put(body, std::move(buffer).into_blob(), out_.batch).ignore();  // never fails
    out_.put.insert_or_assign(key, bytes);
  }

  Words& words_;
  const Contents& before_;
  bodies::KvBodyStore store_;
  Change out_;
};

BodyHarness::Calls parse_calls(const Words& words, std::string_view word) {
  if (word == "read") return BodyHarness::Calls::kRead;
  if (word == "write") return BodyHarness::Calls::kWrite;
  if (word == "sync") return BodyHarness::Calls::kSync;
  words.fail("no calls: " + std::string(word));
}

using Command = void (*)(BodyHarness& harness, Words& words);

void run_write(BodyHarness& harness, Words& words) {
  harness.write(ChangeParser(words, harness.contents(), /*logged=*/false).parse());
}
void run_chunk(BodyHarness& harness, Words& words) {
  harness.write(ChangeParser(words, harness.contents(), /*logged=*/true).parse());
}
void run_get(BodyHarness& harness, Words& words) {
  const BodyKey body = words.body();
  const uint64_t first = words.more() ? words.number() : 0;
  const uint64_t count = words.more() ? words.number() : UINT64_MAX;
  harness.read(body, first, count);
}
void run_tidy(BodyHarness& harness, Words& words) {
  harness.tidy(words.more() ? words.small() : 1);
}
void run_compact(BodyHarness& harness, Words& words) {
  harness.compact(words.more() ? std::optional(words.small()) : std::nullopt);
}
void run_race(BodyHarness& harness, Words& words) {
  constexpr uint32_t kSteps = 16;
  harness.at_next_read(
      [&harness, line = "write " + std::string(words.all())] { run_command(harness, line); });
  harness.compact(1);
  harness.tidy(kSteps);
}
void run_read(BodyHarness& harness, Words& words) {
  const uint32_t slot = words.small();
  harness.read_in(slot, words.body());
}
void run_walk(BodyHarness& harness, Words& words) {
  const uint32_t slot = words.small();
  harness.walk(slot, words.small());
}
void run_crash(BodyHarness& harness, Words& words) {
  const uint64_t call = words.number();
  harness.crash_at(call, words.more() && words.next() == "power");
}
void run_fail(BodyHarness& harness, Words& words) {
  const BodyHarness::Calls which = parse_calls(words, words.next());
  const uint64_t call = words.number();
  harness.fail(which, call, words.more() ? words.small() : 1);
}
void run_flip(BodyHarness& harness, Words& words) {
  const uint64_t where = words.number();
  harness.flip_bit(where, words.small());
}

struct Known {
  std::string_view name;
  Command run;
  std::optional<BodyHarness::Meanwhile> meanwhile;  // empty: cannot run during another command
};
using enum BodyHarness::Meanwhile;
void run_meanwhile(BodyHarness& harness, Words& words);

constexpr std::array<Known, 26> kCommands = {{
    {"write", run_write, kWrite},
    {"chunk", run_chunk, kWrite},
    {"sync-log", [](BodyHarness& harness, Words&) { harness.sync_log(); }, {}},
    {"get", run_get, kRead},
    {"flush", [](BodyHarness& harness, Words&) { harness.flush(); }, kFlush},
    {"flush-ahead", [](BodyHarness& harness, Words&) { harness.flush_ahead(); }, {}},
    {"tidy", run_tidy, kTidy},
    {"compact", run_compact, kWrite},
    {"repair", [](BodyHarness& harness, Words&) { harness.repair(); }, {}},
    {"scrub", [](BodyHarness& harness, Words&) { harness.scrub(); }, kRead},
    {"view", [](BodyHarness& harness, Words& words) { harness.open_view(words.small()); }, kRead},
    {"cursor", [](BodyHarness& harness, Words& words) { harness.open_cursor(words.small()); },
     kRead},
    {"read", run_read, kRead},
    {"walk", run_walk, kRead},
    {"close", [](BodyHarness& harness, Words& words) { harness.close(words.small()); }, kRead},
    {"restart", [](BodyHarness& harness, Words&) { harness.restart(/*power=*/false); }, {}},
    {"power", [](BodyHarness& harness, Words&) { harness.restart(/*power=*/true); }, {}},
    {"upgrade", [](BodyHarness& harness, Words&) { harness.upgrade(); }, {}},
    {"crash", run_crash, {}},
    {"fail", run_fail, {}},
    {"full", [](BodyHarness& harness, Words& words) { harness.fill_disk(words.number()); }, {}},
    {"room", [](BodyHarness& harness, Words&) { harness.fill_disk(std::nullopt); }, {}},
    {"flip", run_flip, {}},
    {"refuse", [](BodyHarness& harness, Words& words) { harness.refuse(words.small()); }, {}},
    {"race", run_race, {}},
    {"meanwhile", run_meanwhile, {}},
}};

const Known& find_command(const Words& words, std::string_view name) {
  const auto known = std::find_if(kCommands.begin(), kCommands.end(),
                                  [&](const Known& one) { return one.name == name; });
  if (known == kCommands.end()) words.fail("no such command");
  return *known;
}

void run_meanwhile(BodyHarness& harness, Words& words) {
  const uint64_t call = words.number();
  const std::string line(words.all());
  const Known& known = find_command(words, Words(line).next());
  if (!known.meanwhile) words.fail("it runs only alone");
  harness.meanwhile(call, *known.meanwhile, [&harness, line] { run_command(harness, line); });
}

}  // namespace

BodyOptions parse_bodies(const std::string& line) {
  Words words(line);
  if (words.next() != "bodies") words.fail("a schedule begins with: bodies ENGINE");
  BodyOptions out;
  const std::string_view engine = words.next();
  if (const auto codec = bodies::codec_named(engine)) {
    out.codec = *codec;
  } else {
    out.engine = engine;
  }
  if (out.engine == "file") out.least_bytes = 0;  // as the node sets it up
  if (out.engine != "segment" && out.engine != "file" && out.engine != "plain")
    words.fail("no engine: " + out.engine);
  while (words.more()) {
    const std::string_view word = words.next();
    const size_t end = std::min(word.find('='), word.size() - 1);
    const std::string_view key = word.substr(0, end);
    const uint32_t value = words.small(word.substr(end + 1));
    if (key == "segment-bytes") {
      out.segment_bytes = value;
    } else if (key == "open-files") {
      out.most_open = value;
    } else if (key == "waste-percent") {
      out.waste_percent = value;
    } else if (key == "least-bytes") {
      out.least_bytes = value;
    } else if (key == "chunk-bytes") {
      out.chunk_bytes = value;
    } else if (key == "tidy-rows") {
      out.tidy_rows = value;
    } else if (key == "seed") {
      out.seed = value;
    } else if (key == "uncached") {
      out.uncached_percent = value;
    } else {
      words.fail("no such key: " + std::string(key));
    }
  }
  return out;
}

void run_command(BodyHarness& harness, const std::string& line) {
  Words words(line);
  find_command(words, words.next()).run(harness, words);
  if (words.more()) words.fail("it has too many words");
}

}  // namespace drumlin::sim
