#include "bench/client/keyspace.h"

#include <algorithm>

#include "base/rng.h"

namespace drumlin::bench {
namespace {

// A workload that needs nothing from its answers.
template <typename Next>
std::unique_ptr<Workload> generated(Next next) {
  class Generated final : public Workload {
   public:
    explicit Generated(Next function) : next_(std::move(function)) {}
    std::optional<Prepared> next(size_t worker) override { return next_(worker); }

   private:
    Next next_;
  };
  return std::make_unique<Generated>(std::move(next));
}

// Calls `make` with the numbers below `count`, again and again.
template <typename Make>
std::unique_ptr<Workload> walking(size_t workers, size_t count, Make make) {
  return generated([workers, count, make = std::move(make),
                    turns = std::vector<size_t>(workers)](size_t worker) mutable {
    const Share own = share_of(worker, workers, count);
    const size_t turn = turns[worker]++;
    return make(count >= workers ? own.begin + turn % own.size() : (own.begin + turn) % count);
  });
}

}  // namespace

Keyspace::Keyspace(Bucket& bucket, size_t keys, size_t body_bytes) : bucket_(bucket), keys_(keys) {
  for (size_t i = 0; i < std::min(keys, kBodies); ++i)
    bodies_.push_back(random_bytes(body_bytes, body_bytes * kBodies + i));
}

std::unique_ptr<Workload> Keyspace::fill() const {
  return generated([this, written = size_t{0}](size_t) mutable -> std::optional<Prepared> {
    if (written == keys_) return std::nullopt;
    const size_t key = written++;
    return bucket_.put(key, Body(body(key), Payload::kUnsigned));
  });
}

std::unique_ptr<Workload> Keyspace::puts(size_t workers, Payload payload) const {
  std::vector<Body> hashed;
  for (const std::string& bytes : bodies_)
    hashed.emplace_back(bytes, payload);
  return walking(workers, keys_, [this, hashed = std::move(hashed)](size_t key) {
    return bucket_.put(key, hashed[key % hashed.size()]);
  });
}

std::unique_ptr<Workload> Keyspace::gets(size_t workers) const {
  return walking(workers, keys_, [this](size_t key) { return bucket_.get(key, body(key)); });
}

std::unique_ptr<Workload> Keyspace::ranges(size_t size, uint64_t seed) const {
  return generated([this, size, rng = Rng(seed)](size_t) mutable {
    const size_t key = rng.below(keys_);
    return bucket_.get_range(key, body(key), rng.between(0, body(key).size() - size), size);
  });
}

std::unique_ptr<Workload> Keyspace::lists(size_t workers) const {
  constexpr size_t kPlaces = 16;
  const size_t last = keys_ > kListedKeys ? keys_ - kListedKeys : 0;  // the last page that is full
  return walking(workers, kPlaces, [this, last](size_t place) {
    const size_t first = last * place / (kPlaces - 1);
    Prepared page = bucket_.list(first);
    page.mark = "<Contents>";
    page.marks = std::min(kListedKeys, keys_ - first);
    return page;
  });
}

}  // namespace drumlin::bench
