// Compressions whose libraries decode a sequence of frames step by step: zstd, LZ4 and bzip2.
#include <bzlib.h>
#include <fmt/format.h>
#include <lz4frame.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <span>

#include "base/check.h"
#include "tar/decompress.h"

namespace drumlin {
namespace {

struct DecodingStep {
  size_t read = 0;
  size_t written = 0;
  bool ends_frame = false;
};

Status damaged_compression(std::string_view name) {
  return {Code::kCorrupt, fmt::format("its {} compression is damaged", name)};
}

class ZstdDecoder {
 public:
  ZstdDecoder() {
    // The decoder allocates the window that a frame asks for. Levels up to 19 need no more.
    constexpr int kMaxWindowLog = 23;
    DRUMLIN_CHECK(context_ != nullptr);
    ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, kMaxWindowLog);
  }

  Result<DecodingStep> step(std::string_view packed, std::span<char> into) {
    ZSTD_inBuffer input{packed.data(), packed.size(), 0};
    ZSTD_outBuffer output{into.data(), into.size(), 0};
    const size_t left = ZSTD_decompressStream(context_.get(), &output, &input);
    if (ZSTD_getErrorCode(left) == ZSTD_error_frameParameter_windowTooLarge) {
      return Status(Code::kUnsupported,
                    "its zstd window has more than 8 MiB: compress it without --long and --ultra");
    }
    if (ZSTD_isError(left) != 0) return damaged_compression("zstd");
    return DecodingStep{input.pos, output.pos, left == 0};
  }

 private:
  std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context_{ZSTD_createDCtx(), ZSTD_freeDCtx};
};

class Lz4Decoder {
 public:
  Lz4Decoder() {
    const LZ4F_errorCode_t created = LZ4F_createDecompressionContext(&context_, LZ4F_VERSION);
    DRUMLIN_CHECK(LZ4F_isError(created) == 0);
  }
  ~Lz4Decoder() { LZ4F_freeDecompressionContext(context_); }
  Lz4Decoder(const Lz4Decoder&) = delete;
  Lz4Decoder& operator=(const Lz4Decoder&) = delete;

  Result<DecodingStep> step(std::string_view packed, std::span<char> into) {
    DecodingStep out{packed.size(), into.size()};
    const size_t left =
        LZ4F_decompress(context_, into.data(), &out.written, packed.data(), &out.read, nullptr);
    if (LZ4F_isError(left) != 0) return damaged_compression("LZ4");
    out.ends_frame = left == 0;
    return out;
  }

 private:
  LZ4F_dctx* context_ = nullptr;
};

class Bzip2Decoder {
 public:
  Bzip2Decoder() { begin(); }
  ~Bzip2Decoder() { BZ2_bzDecompressEnd(&stream_); }
  Bzip2Decoder(const Bzip2Decoder&) = delete;
  Bzip2Decoder& operator=(const Bzip2Decoder&) = delete;

  Result<DecodingStep> step(std::string_view packed, std::span<char> into) {
    // The library only reads it.
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast)
    stream_.next_in = const_cast<char*>(packed.data());
    stream_.avail_in = static_cast<unsigned>(packed.size());
    stream_.next_out = into.data();
    stream_.avail_out = static_cast<unsigned>(into.size());
    const int state = BZ2_bzDecompress(&stream_);
    if (state != BZ_OK && state != BZ_STREAM_END) return damaged_compression("bzip2");
    const DecodingStep out{packed.size() - stream_.avail_in, into.size() - stream_.avail_out,
                           state == BZ_STREAM_END};
    if (out.ends_frame) {
      BZ2_bzDecompressEnd(&stream_);
      begin();
    }
    return out;
  }

 private:
  void begin() {
    stream_ = {};
    const int started = BZ2_bzDecompressInit(&stream_, /*verbosity=*/0, /*small=*/0);
    DRUMLIN_CHECK_EQ(started, BZ_OK);
  }

  bz_stream stream_{};
};

template <typename Decoder>
class FramesSource final : public ByteSource {
 public:
  FramesSource(SourceReader& input, const RunJob& run) : input_(input), run_(run) {}

  Result<std::string> read() override {
    std::string out(kPieceBytes, '\0');
    size_t filled = 0;
    while (filled == 0) {
      DRUMLIN_ASSIGN(const std::string_view packed, input_.peek(kPieceBytes));
      if (packed.empty() && between_frames_) break;
      Result<DecodingStep> done = DecodingStep();
      run_(kPieceBytes, [&] { done = decode(packed, out); });
      DRUMLIN_TRY(done.status());
      between_frames_ = done->ends_frame;
      if (done->read + done->written == 0 && !(packed.empty() && between_frames_))
        return truncated_input();
      DRUMLIN_TRY(input_.skip(done->read));
      filled = done->written;
    }
    out.resize(filled);
    return out;
  }

 private:
  static constexpr size_t kPieceBytes = 256U << 10U;

  // One job takes many frames, since each may be tiny.
  Result<DecodingStep> decode(std::string_view packed, std::span<char> into) {
    DecodingStep out;
    do {
      DRUMLIN_ASSIGN(const DecodingStep step,
                     decoder_.step(packed.substr(out.read), into.subspan(out.written)));
      out = {out.read + step.read, out.written + step.written, step.ends_frame};
    } while (out.ends_frame && out.read < packed.size() && out.written < into.size());
    return out;
  }

  SourceReader& input_;
  const RunJob& run_;
  Decoder decoder_;
  bool between_frames_ = false;
};

}  // namespace

std::unique_ptr<ByteSource> zstd_source(SourceReader& input, const RunJob& run) {
  return std::make_unique<FramesSource<ZstdDecoder>>(input, run);
}

std::unique_ptr<ByteSource> lz4_source(SourceReader& input, const RunJob& run) {
  return std::make_unique<FramesSource<Lz4Decoder>>(input, run);
}

std::unique_ptr<ByteSource> bzip2_source(SourceReader& input, const RunJob& run) {
  return std::make_unique<FramesSource<Bzip2Decoder>>(input, run);
}

}  // namespace drumlin
