// Computes the cells of a coded body from its copy at the other site, for a body that has too few
// fragments here. That site may store it in any form.
#pragma once

#include <cstdint>

#include "replica/coding/coded_reader.h"
#include "replica/services.h"

namespace drumlin::replica {

// The cell matches the checksum in the body's row. Yields. kNotFound: no other site has the body.
// kUnavailable, kCorrupt.
Result<Blob> cell_from_other_site(const Services& services, const CodedBody& body, uint32_t stripe,
                                  uint32_t column, Instant deadline);

}  // namespace drumlin::replica
