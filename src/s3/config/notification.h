// The notification configuration of a bucket as XML (notify/rules.h). Internal to the room.
#pragma once

#include <string>
#include <string_view>
#include "s3/protocol/errors.h"
#include "s3/protocol/request.h"

namespace drumlin::s3 {

// As BucketSetting::read_for and show.
Outcome<std::string> read_notification(const Context& context, const Request& request,
                                       std::string_view document);
std::string show_notification(std::string_view kept);
// For store::Configure::needs_notices, from two values of the setting.
bool adds_rule_for_notices(std::string_view before, std::string_view after);
// As BucketSetting::add_headers: warns of the events that are never sent.
void add_notification_warning(std::string_view kept, http::Headers& headers);

}  // namespace drumlin::s3
