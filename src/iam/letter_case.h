// With auth.strict, the IAM API ignores the letter case of names, as Amazon's does. Names that
// differ only in case may exist from before the setting; each is then found by its own spelling.
// Only the letters of ASCII count, as in the shard's check of new names. Internal to the room.
#pragma once

#include <string>
#include <string_view>

#include "iam/subject.h"

namespace drumlin::iam {

// The spelling under which `name` is stored, or else `name`. kInvalidArgument: it has several, and
// `name` is none of them. Reads all of the tenant's names of that type, unless `name` exists.
Result<std::string> stored_spelling(const store::UserTable& table, Type type,
                                    std::string_view tenant, std::string_view name);

// As each_name(), in the order of the API's lists.
void each_listed_name(const store::UserTable& table, Type type, std::string_view tenant,
                      std::string_view after, const NameVisitor& visit);

}  // namespace drumlin::iam
