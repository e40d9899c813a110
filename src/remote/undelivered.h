// The messages that were set aside (store/undelivered.h). Internal to the room.
#pragma once

#include <string>

#include "remote/context.h"
#include "remote/remotes.h"

namespace drumlin::remote {

struct RefusedMessage {
  const std::string& bucket;
  const std::string& receiver;
  const shard::Event& event;
  const notify::Message& message;
  const Status& why;
};
// Both yield.
Status set_aside(Context& c, const RefusedMessage& refused);
// As Remotes::undelivered().
Result<schema::UndeliveredPage> handle_undelivered(Context& c, Remotes::Task task,
                                                   const std::string& bucket,
                                                   const std::string& after);

observe::Counter& undelivered_messages(observe::Metrics& metrics);
observe::Counter& missed_changes(observe::Metrics& metrics);

}  // namespace drumlin::remote
