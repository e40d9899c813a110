// The steps of the mover (tier_mover.h), each for one body or object. Internal to the room.
//
// All yield, and may be repeated or interrupted anywhere: shard/tiers/types.h has the invariants.
// kCorrupt concerns only this body.
#pragma once

#include <cstdint>

#include "remote/context.h"
#include "remote/tiers/tier_deletion.h"

namespace drumlin::remote {

// Takes the row's next step. OK also if the row has changed meanwhile. False: its tier is paused.
Result<bool> move_body(Context& c, uint32_t shard, const shard::Relocation& row);

// Whether the server has the body's object, by its size. REQUIRES: it is stored.
Status check_present(S3Server& server, const shard::Relocation& row);
// The same, but an object with another ETag, or one that has failed, is read. If it is intact, the
// row notes that.
Status check_stored(Context& c, uint32_t shard, const shard::Relocation& row, const Entry& tier);

// Deletes an object with all its versions. `code` is as for transfer::Client::send().
Status delete_object(const Entry& tier, const TierDeletion& proof, std::string* code = nullptr);
// Deletes the object, and its uploads. False: its tier is paused.
Result<bool> delete_retired(Context& c, const shard::RetiredObject& retired);
// Gives a body that its tier has lost a local copy, which the mover then uploads again. kNotFound:
// no other site has it.
Status fetch_from_other_site(Context& c, uint32_t shard, const shard::Relocation& row);

}  // namespace drumlin::remote
