#include "kv/rocksdb/pending_rows.h"

#include <gtest/gtest.h>

#include <iterator>

#include "base/rng.h"
#include "engines.h"
#include "kv/memory/memory.h"

namespace drumlin::kv::test {
namespace {

// Pending rows on a store in memory, and what both together must show.
struct Layers {
  void change(const std::string& key, const std::optional<std::string>& value) {
    ASSERT_TRUE(pending.add(value ? put(key, *value) : removal(key)));
    model.erase(key);
    if (value) model[key] = *value;
  }
  Status write_table(const RowTable& table) const {
    Batch batch;
    for (const auto& [key, value] : table.sorted())
      value ? batch.put(key, std::string(*value)) : batch.remove(key);
    return below->write(batch, Access::kBlocking);
  }
  void write_all() {
    ASSERT_TRUE(pending.write_all([this](const RowTable& each) { return write_table(each); }).ok());
  }
  std::unique_ptr<View> view() {
    std::unique_ptr<View> snapshot;
    auto tables = pending.freeze([&] { snapshot = below->snapshot(Access::kBlocking); });
    return view_with(std::move(tables), std::move(snapshot));
  }

  PendingRows pending{1 << 20};
  std::unique_ptr<Kv> below = make_memory();
  Model model;
};

std::string any_key(Rng& rng) {
  return {static_cast<char>('a' + rng.below(12))};
}

void expect_same_moves(const View& view, const Model& all, Rng& rng) {
  const std::string lower = rng.chance(1, 2) ? "" : any_key(rng);
  const std::string upper = rng.chance(1, 2) ? "" : std::max(lower, any_key(rng));
  const Model model(all.lower_bound(lower), upper.empty() ? all.end() : all.lower_bound(upper));
  const auto cursor = view.cursor(lower, upper);
  auto at = model.begin();
  for (int move = 0; move < 20; ++move) {
    ASSERT_EQ(cursor->valid(), at != model.end());
    if (cursor->valid()) {
      ASSERT_EQ(cursor->key(), at->first);
      ASSERT_EQ(cursor->value(), at->second);
    }
    const std::string key = any_key(rng);
    const uint64_t kind = rng.below(cursor->valid() ? 4 : 2);
    if (kind == 0) {
      cursor->seek(key);
      at = model.lower_bound(key);
    } else if (kind == 3) {
      cursor->next();
      ++at;
    } else {
      cursor->seek_before(kind == 1 ? key : cursor->key());
      if (kind == 1) at = model.lower_bound(key);
      at = at == model.begin() ? model.end() : std::prev(at);
    }
  }
}

TEST(PendingRows, ViewsKeepTheirMomentAndMoveInBothDirections) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    Layers layers;
    std::vector<std::pair<std::unique_ptr<View>, Model>> views;
    for (int step = 0; step < 60; ++step) {
      const std::string value(rng.below(60), static_cast<char>('0' + step));
      layers.change(any_key(rng), rng.chance(2, 5) ? std::nullopt : std::optional(value));
      if (rng.chance(1, 15)) layers.write_all();
      if (rng.chance(1, 6)) views.emplace_back(layers.view(), layers.model);
    }
    for (const auto& [view, model] : views) {
      expect_same_moves(*view, model, rng);
      const std::string key = any_key(rng);
      EXPECT_EQ(view->get(key).value(),
                model.contains(key) ? std::optional(model.at(key)) : std::nullopt);
    }
    layers.write_all();
    EXPECT_EQ(contents(*layers.below), layers.model);
  }
}

TEST(PendingRows, ManyCursorsOfOneViewEachHaveTheirOwnRange) {
  Rng rng(1);
  Layers layers;
  for (int step = 0; step < 60; ++step) {
    layers.change(any_key(rng), rng.chance(1, 3) ? std::nullopt : std::optional<std::string>("v"));
    if (step == 30) layers.write_all();
  }
  const auto view = layers.view();
  for (int cursor = 0; cursor < 200; ++cursor) {
    const std::string lower = any_key(rng);
    const std::string upper = rng.chance(1, 5) ? "" : any_key(rng);
    Model expected = layers.model;
    std::erase_if(expected, [&](const auto& row) {
      return row.first < lower || (!upper.empty() && row.first >= upper);
    });
    EXPECT_EQ(contents(*view, lower, upper), expected);
  }
}

TEST(PendingRows, RowsStayVisibleWhileTheyAreWrittenAndIfThatFails) {
  Layers layers;
  layers.change("a", "1");
  const auto fail_late = [&](const RowTable& table) -> Status {
    layers.change("b", "2");
    DRUMLIN_TRY(layers.write_table(table));
    EXPECT_EQ(contents(*layers.view()), layers.model);
    return Status(Code::kWouldBlock);
  };
  EXPECT_TRUE(layers.pending.write_all(fail_late).is(Code::kWouldBlock));
  EXPECT_TRUE(layers.pending.due());
  EXPECT_EQ(layers.pending.find("a").value(), "1");
  layers.write_all();
  EXPECT_FALSE(layers.pending.due());
  EXPECT_EQ(contents(*layers.below), layers.model);
}

TEST(PendingRows, MemoryIsBoundedAndRewritingARowTakesNoMore) {
  PendingRows pending(16 << 10);
  const std::string value(1000, 'v');
  EXPECT_FALSE(pending.add(put("large", std::string(4 << 10, 'v'))));
  for (int i = 0; i < 1000; ++i)
    ASSERT_TRUE(pending.add(put("same", value)));
  EXPECT_FALSE(pending.due());
  int added = 0;
  while (added < 1000 && pending.add(put(std::to_string(added), value)))
    ++added;
  EXPECT_LT(added, 64);
  EXPECT_TRUE(pending.due());
  EXPECT_FALSE(pending.find(std::to_string(added)).has_value());
}

}  // namespace
}  // namespace drumlin::kv::test
