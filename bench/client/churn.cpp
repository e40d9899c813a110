#include "bench/client/churn.h"

#include <vector>

#include "base/rng.h"

namespace drumlin::bench {
namespace {

// A name is unknown from the request that changes it until its good answer.
class Changing : public Workload {
 public:
  explicit Changing(const Churn& churn)
      : churn_(churn), rng_(churn.seed), changes_(churn.workers) {}

  std::optional<Prepared> next(size_t worker) final {
    changes_[worker].reset();
    return choose(worker);
  }
  std::string accept(size_t worker, const AnswerReader&) final {
    if (const std::optional<Change>& change = changes_[worker]) {
      churn_.inventory.set(change->name, change->state);
      changed(worker, change->name);
    }
    return {};
  }

 protected:
  virtual std::optional<Prepared> choose(size_t worker) = 0;
  virtual void changed(size_t /*worker*/, size_t /*name*/) {}

  Prepared put(size_t worker, size_t name) {
    uint8_t generation = 0;
    do {
      generation = static_cast<uint8_t>(rng_.between(1, Inventory::kUnknown - 1));
    } while (generation == churn_.inventory.state(name));
    begin_change(worker, {name, generation});
    return churn_.bucket.put(name, Body(churn_.inventory.body(name, generation), churn_.payload));
  }
  Prepared remove(size_t worker, size_t name) {
    begin_change(worker, {name, Inventory::kAbsent});
    return churn_.bucket.remove(name);
  }

  const Churn churn_;
  Rng rng_;

 private:
  struct Change {
    size_t name = 0;
    uint8_t state = 0;
  };

  void begin_change(size_t worker, Change change) {
    changes_[worker] = change;
    churn_.inventory.set(change.name, Inventory::kUnknown);
  }

  std::vector<std::optional<Change>> changes_;
};

class Filling final : public Changing {
 public:
  using Changing::Changing;

 private:
  std::optional<Prepared> choose(size_t worker) override {
    if (written_ == churn_.inventory.objects()) return std::nullopt;
    return put(worker, Inventory::first_name(written_++));
  }

  size_t written_ = 0;
};

class Aging final : public Changing {
 public:
  explicit Aging(const Churn& churn) : Changing(churn), has_deleted_(churn.workers) {
    for (size_t name = 0; name < churn.inventory.names(); ++name)
      (churn.inventory.present(name) ? unchanged_ : vacant_).push_back(name);
  }

 private:
  size_t take_any(std::vector<size_t>& names) {
    std::swap(rng_.pick(names), names.back());
    const size_t name = names.back();
    names.pop_back();
    return name;
  }

  std::optional<Prepared> choose(size_t worker) override {
    if (has_deleted_[worker]) {
      has_deleted_[worker] = false;
      Prepared out = put(worker, take_any(vacant_));
      out.counts = false;  // so that the answers are the objects that have changed
      return out;
    }
    if (unchanged_.empty()) return std::nullopt;
    const size_t name = take_any(unchanged_);
    return rng_.chance(1, 4) ? remove(worker, name) : put(worker, name);
  }

  void changed(size_t worker, size_t name) override {
    if (churn_.inventory.present(name)) return;
    vacant_.push_back(name);
    has_deleted_[worker] = true;
  }

  std::vector<size_t> unchanged_;
  std::vector<size_t> vacant_;
  std::vector<bool> has_deleted_;
};

// Each worker has its own share of the names.
class Mixing final : public Changing {
 public:
  Mixing(const Churn& churn, Mix mix) : Changing(churn), mix_(mix), owners_(churn.workers) {
    for (size_t worker = 0; worker < churn.workers; ++worker) {
      Owner& owner = owners_[worker];
      const Share objects = share_of(worker, churn.workers, churn.inventory.objects());
      owner.names = {Inventory::first_name(objects.begin), Inventory::first_name(objects.end)};
      owner.wanted = objects.size();
      for (size_t name = owner.names.begin; name < owner.names.end; ++name)
        owner.present += churn.inventory.present(name) ? 1u : 0u;
    }
  }

 private:
  struct Owner {
    Share names;
    size_t wanted = 0;
    size_t present = 0;
  };

  // REQUIRES: there is one.
  size_t any_name(const Owner& owner, bool present) {
    for (;;) {
      const size_t name = owner.names.begin + rng_.below(owner.names.size());
      if (churn_.inventory.present(name) == present) return name;
    }
  }

  std::optional<Prepared> choose(size_t worker) override {
    Owner& owner = owners_[worker];
    const uint64_t draw = rng_.below(100);
    const bool reads = draw < mix_.get + mix_.head;
    const bool puts = !reads && draw < mix_.get + mix_.head + mix_.put;
    // Without deletes nothing is made up for: aging leaves some shares with more, some with less.
    const bool deletes = mix_.get + mix_.head + mix_.put < 100;
    if (owner.present == 0 || (puts && deletes && owner.present < owner.wanted)) {
      return put(worker, any_name(owner, false));
    }
    const size_t name = any_name(owner, true);
    if (reads) {
      const std::string_view stored = churn_.inventory.body(name, churn_.inventory.state(name));
      return draw < mix_.get ? churn_.bucket.get(name, stored) : churn_.bucket.head(name, stored);
    }
    --owner.present;
    return puts ? put(worker, name) : remove(worker, name);
  }

  void changed(size_t worker, size_t name) override {
    if (churn_.inventory.present(name)) ++owners_[worker].present;
  }

  Mix mix_;
  std::vector<Owner> owners_;
};

class Listing final : public Workload {
 public:
  explicit Listing(const Churn& churn) : churn_(churn), rng_(churn.seed), firsts_(churn.workers) {}

  std::optional<Prepared> next(size_t worker) override {
    // Not near the end, where pages would be short, and more of them so in a small bucket.
    const size_t names = churn_.inventory.names();
    firsts_[worker] = names > 2 * kListedKeys ? rng_.below(names - 2 * kListedKeys) : 0;
    Prepared out = churn_.bucket.list(firsts_[worker]);
    out.any_body = true;
    return out;
  }
  std::string accept(size_t worker, const AnswerReader& answer) override {
    return churn_.inventory.check_page(firsts_[worker], answer.text());
  }

 private:
  const Churn churn_;
  Rng rng_;
  std::vector<size_t> firsts_;
};

}  // namespace

std::unique_ptr<Workload> filling(const Churn& churn) {
  return std::make_unique<Filling>(churn);
}

std::unique_ptr<Workload> aging(const Churn& churn) {
  return std::make_unique<Aging>(churn);
}

std::unique_ptr<Workload> mixing(const Churn& churn, Mix mix) {
  return std::make_unique<Mixing>(churn, mix);
}

std::unique_ptr<Workload> listing(const Churn& churn) {
  return std::make_unique<Listing>(churn);
}

}  // namespace drumlin::bench
