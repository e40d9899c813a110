// Finds out who uses each remote, and how far they are. Internal to the room.
#pragma once

#include <set>
#include <string>

#include "remote/context.h"
#include "remote/tiers/tier_reader.h"

namespace drumlin::remote {

// The remotes and webhooks that the rules of a bucket name.
std::set<std::string> remotes_named_by(const shard::BucketRecord& bucket);

// The directory's records, without their secrets.
store::RemoteListing list_records(const Context& c);

// With their state, and with what is used but has no record. Yields.
store::RemoteListing survey(Context& c, const TierReader& reader);

// Sets the gauges.
void publish_gauges(observe::Metrics& metrics, const store::RemoteListing& listing);

}  // namespace drumlin::remote
