// The fields of shard/recovery/catalogue.h.
#pragma once

#include "shard/codec.h"
#include "shard/coding/codec.h"
#include "shard/recovery/catalogue.h"

namespace drumlin::shard {

void fields(auto& a, Catalogue& v) {
  a(v.term, v.index, v.date, v.digest, v.buckets, v.user_rows);
  a.added(1, v.own_key);
}
void fields(auto& a, Contents& v) {
  a(v.date, v.rows, v.stripe_sets);
}

}  // namespace drumlin::shard
