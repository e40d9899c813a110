// The fields of shard/recovery/catalogue.h.
#pragma once

#include "shard/codec.h"
#include "shard/coding/codec.h"
#include "shard/recovery/catalogue.h"

namespace drumlin::shard {

template <typename A>
void fields(A& a, Catalogue& v) {
  a(v.term, v.index, v.date, v.digest, v.buckets, v.user_rows);
  a.added(1, v.own_key);
}
template <typename A>
void fields(A& a, Contents& v) {
  a(v.date, v.rows, v.stripe_sets);
}

}  // namespace drumlin::shard
