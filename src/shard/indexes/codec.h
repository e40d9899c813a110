// The fields of types.h. Internal to the room.
#pragma once

#include "shard/codec.h"
#include "shard/indexes/types.h"

namespace drumlin::shard {

constexpr bool is_valid(IndexSpec::Source source) {
  return source <= IndexSpec::Source::kSize;
}

void fields(auto& a, IndexSpec& v) {
  a(v.name, v.source, v.field, v.numeric, v.descending);
}
void fields(auto& a, IndexRange& v) {
  a(v.index, v.first, v.end);
}
void fields(auto& a, Index& v) {
  a(v.spec, v.id, v.ready, v.built_to);
}
void fields(auto& a, IndexList& v) {
  a(v.each);
}
void fields(auto& a, BuildIndex::Object& v) {
  a(v.key, v.body, v.field);
}
void fields(auto& a, BuildIndex& v) {
  a(v.incarnation, v.id, v.after, v.objects);
}
void fields(auto& a, DropIndex& v) {
  a(v.incarnation, v.id);
}
void fields(auto& a, GetIndexes& v) {
  a(v.incarnation);
}

}  // namespace drumlin::shard
