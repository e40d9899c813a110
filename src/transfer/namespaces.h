// Listings of Drumlin's key-value API. All calls yield, and have the errors of Client.
#pragma once

#include <string>
#include <vector>

#include "transfer/listing.h"
#include "transfer/selection.h"

namespace drumlin::transfer {

Result<std::vector<std::string>> list_namespaces(Client& client);

Result<uint64_t> partitions_of(Client& client, const std::string& name);

// Keys and sizes of up to 1000 values after the key `after`; none at the end.
Result<std::vector<Version>> list_values(Client& client, const Selection& selection,
                                         std::string after);

}  // namespace drumlin::transfer
