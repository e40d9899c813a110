// Sources that decompress another one, in pieces of at most 1 MiB however well it is compressed.
//
// Their read() returns kCorrupt for damage and for an input that ends early, and the errors of the
// input. Errors are final. The arguments must outlive them.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "tar/source.h"

namespace drumlin {

// Runs a job whose cost grows with `bytes`, perhaps on another thread, and waits for its end.
using RunJob = std::function<void(size_t bytes, const std::function<void()>& job)>;

// RFC 1952, with any number of members.
std::unique_ptr<ByteSource> gzip_source(SourceReader& input, const RunJob& run);

// These three also take any number of frames. zstd: kUnsupported if its window is above 8 MiB.
std::unique_ptr<ByteSource> zstd_source(SourceReader& input, const RunJob& run);
std::unique_ptr<ByteSource> lz4_source(SourceReader& input, const RunJob& run);
std::unique_ptr<ByteSource> bzip2_source(SourceReader& input, const RunJob& run);

// Snappy's framing format, and its extension S2. kUnsupported: a block has more than 1 MiB.
std::unique_ptr<ByteSource> s2_source(SourceReader& input, const RunJob& run);

}  // namespace drumlin
