// Writes the events of feeds (types.h). Internal to apply.
#pragma once

#include "base/status.h"
#include "shard/context.h"
#include "shard/feed/types.h"
#include "shard/objects/apply.h"
#include "shard/objects/versions.h"

namespace drumlin::shard {

// Writes an event for each of the entry's Changes in a bucket that records events.
Status record_events(Context& c);

// Writes a notice about a version, if this site takes writes and the bucket has a webhook.
Status record_notice(Context& c, const ObjectName& name, const KeptVersion& version,
                     Event::What what, NoticeDetails details);

// Gives the event its serial number, and writes it and the bucket's row. A site that takes writes
// is its origin; a standby keeps the one that it came with.
void append_event(Context& c, const std::string& bucket, BucketRow& row, Event event);

}  // namespace drumlin::shard
