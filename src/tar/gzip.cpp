#define ZLIB_CONST
#include <zlib.h>

#include "base/check.h"
#include "tar/decompress.h"

namespace drumlin {
namespace {

class GzipSource final : public ByteSource {
 public:
  GzipSource(SourceReader& input, const RunJob& run) : input_(input), run_(run) {
    constexpr int kOnlyGzip = 16;
    const int started = inflateInit2(&stream_, MAX_WBITS + kOnlyGzip);
    DRUMLIN_CHECK_EQ(started, Z_OK);
  }
  ~GzipSource() override { inflateEnd(&stream_); }
  GzipSource(const GzipSource&) = delete;
  GzipSource& operator=(const GzipSource&) = delete;

  Result<std::string> read() override {
    std::string out(kPieceBytes, '\0');
    stream_.next_out = reinterpret_cast<Bytef*>(out.data());
    stream_.avail_out = kPieceBytes;
    while (stream_.avail_out == kPieceBytes) {
      DRUMLIN_ASSIGN(const std::string_view packed, input_.peek(kPieceBytes));
      if (packed.empty() && state_ == Z_STREAM_END) break;
      stream_.next_in = reinterpret_cast<const Bytef*>(packed.data());
      stream_.avail_in = static_cast<uInt>(packed.size());
      run_(kPieceBytes, [this] { inflate_members(); });
      // It had room for output, so it lacks input.
      if (state_ == Z_BUF_ERROR) return truncated_input();
      if (state_ != Z_OK && state_ != Z_STREAM_END)
        return Status(Code::kCorrupt, "its gzip compression is damaged");
      DRUMLIN_TRY(input_.skip(packed.size() - stream_.avail_in));
    }
    out.resize(kPieceBytes - stream_.avail_out);
    return out;
  }

 private:
  static constexpr uInt kPieceBytes = 256 << 10;

  void inflate_members() {
    do {
      if (state_ == Z_STREAM_END) inflateReset(&stream_);
      state_ = inflate(&stream_, Z_NO_FLUSH);
    } while (state_ == Z_STREAM_END && stream_.avail_in > 0 && stream_.avail_out > 0);
  }

  SourceReader& input_;
  const RunJob& run_;
  z_stream stream_{};
  int state_ = Z_OK;
};

}  // namespace

std::unique_ptr<ByteSource> gzip_source(SourceReader& input, const RunJob& run) {
  return std::make_unique<GzipSource>(input, run);
}

}  // namespace drumlin
