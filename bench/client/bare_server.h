// A server that only moves the bytes of PUTs and GETs, to show the limits of the machine and of the
// client. It checks no signature and computes no digest or checksum.
//
// A PUT is appended to a file by direct I/O, and synced. A GET is sent from the page cache by
// sendfile(), or with TLS read from there and encrypted. It may have a range with both ends. Each
// PUT has a sync of its own, so for small objects a group commit is faster.
#pragma once

#include <string>

#include "base/status.h"
#include "bench/client/system.h"

namespace drumlin::bench {

// Prints READY when it listens, and returns only if it fails. Its files have no names.
// `certificate` and `key` are PEM files, or empty for no TLS.
Status run_bare_server(const Address& address, const std::string& directory,
                       const std::string& certificate, const std::string& key);

}  // namespace drumlin::bench
