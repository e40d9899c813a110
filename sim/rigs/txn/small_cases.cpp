// The cases of `drumlin-sim enumerate`. Key K is in shard (K - 1) mod SHARDS, and the anchor of a
// transaction is its lowest shard.
#include "sim/rigs/txn/enumerate.h"

namespace drumlin::sim {
namespace {

std::vector<SmallCase> make_small_cases() {
  constexpr bool kQuick = true;
  const SmallCase::Faults crash = {.crashes = 1, .resolvers = 1};
  const SmallCase::Faults timeout = {.crashes = 1, .resolvers = 1, .timeouts = 1};
  const SmallCase::Faults lost_reply = {.crashes = 1, .resolvers = 1, .lost_replies = 1};
  const Schedule reader = {"read 1", "read 2"};
  const Schedule cut_of_two(4, "cut");
  const Schedule cut_of_three(6, "cut");
  const Schedule at_once_1 = {"begin 1 at-once 1= 2="};
  const Schedule at_once_2 = {"begin 2 at-once 1= 2="};
  const Schedule in_order_1 = {"begin 1 in-order 1= 2="};
  const Schedule in_order_2 = {"begin 2 in-order 1- 2="};
  const Schedule skew_1 = {"begin 1 at-once 1? 2="};
  const Schedule skew_2 = {"begin 2 at-once 1= 2?"};
  const Schedule chained_2 = {"begin 2 at-once 2= 3="};
  // The second transaction may begin after a restart, which ends the session of the first.
  const Schedule one_node = {"begin 1 at-once 1= 2=", "begin 1 in-order 1= 2="};
  const Schedule checks_1 = {"begin 1 in-order 1= 2?"};
  const Schedule checks_2 = {"begin 2 in-order 3= 2?"};
  const Schedule wide_1 = {"begin 1 in-order 1= 2= 3="};
  const Schedule wide_2 = {"begin 2 in-order 2= 3="};
  const Schedule staged_1 = {"begin 1 staged 1= 2="};
  const Schedule staged_2 = {"begin 2 staged 1= 2?"};
  const Schedule staged_wide = {"begin 1 staged 1= 2= 3="};
  const SmallCase::Faults resolvers = {.crashes = 1, .resolvers = 2, .timeouts = 1};
  return {
      {"staged-resolvers", 2, 2, {staged_1, reader}, resolvers, kQuick},
      {"staged-three-shards", 3, 3, {staged_wide}, resolvers},
      {"staged-cut", 2, 2, {staged_1, staged_2, cut_of_two}, crash},
      {"staged-lost-reply", 2, 2, {staged_1, in_order_2}, lost_reply},
      {"conflict-cut", 2, 2, {at_once_1, at_once_2, cut_of_two}, crash, kQuick},
      {"conflict-reader", 2, 2, {at_once_1, at_once_2, reader}, crash},
      {"conflict-timeout", 2, 2, {at_once_1, at_once_2}, timeout},
      {"in-order-cut", 2, 2, {in_order_1, in_order_2, cut_of_two}, crash, kQuick},
      {"in-order-reader", 2, 2, {in_order_1, in_order_2, reader}, crash},
      {"in-order-lost-reply", 2, 2, {in_order_1, in_order_2}, lost_reply},
      {"one-node-reader", 2, 2, {one_node, reader}, crash},
      {"write-skew-cut", 2, 2, {skew_1, skew_2, cut_of_two}, crash},
      {"shared-lock-writer", 2, 3, {checks_1, checks_2, {"write 1 2"}}, crash},
      {"chain-cut", 3, 3, {at_once_1, chained_2, cut_of_three}, crash},
      {"three-shards-cut", 3, 3, {wide_1, wide_2, cut_of_three}, crash},
      {"three-shards-reader", 3, 3, {wide_1, wide_2, {"read 3", "read 2"}}, crash},
  };
}

}  // namespace

std::span<const SmallCase> small_cases() {
  static const std::vector<SmallCase> kCases = make_small_cases();
  return kCases;
}

}  // namespace drumlin::sim
