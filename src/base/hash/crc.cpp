// How it works. A message is a polynomial over GF(2) whose first bit has the highest power, and its
// CRC is the remainder of message * x^n divided by P, of degree n. So a part of a message that k
// bits follow may be replaced by anything that is congruent to part * x^k modulo P, added to what
// follows. That lets independent sums run side by side:
//
//   streams   three parts go through the processor's CRC instruction at once, which hides its
//             latency; then the first two are multiplied by the powers of x that correspond to
//             their distance from the end
//   folding   a register of 16 bytes, or several in a wider one, is multiplied by such a power and
//             added to the bytes at that distance, until one register is left
//
// All constants are computed below from P.
#include "base/hash/crc.h"

#include <array>
#include <cstring>

#include "base/codec.h"

#if defined(__x86_64__) && defined(__SSE4_2__)
#define DRUMLIN_CRC_X86
#include <immintrin.h>
#elif defined(__ARM_FEATURE_CRC32)
#define DRUMLIN_CRC_ARM
#include <arm_acle.h>
#endif

namespace drumlin::crc {
namespace {

template <auto P>
using State = decltype(P);

uint64_t word(const char* at) {
  return load_le<uint64_t>(at);
}

// -- in plain C++ ---------------------------------------------------------------------------------

template <typename T>
constexpr T times_x(T a, T p) {
  return (a >> 1) ^ ((a & 1) != 0 ? p : 0);
}

// tables[k][b]: what byte b does to a state when k more bytes follow.
template <typename T>
constexpr auto make_tables(T p) {
  std::array<std::array<T, 256>, 8> out{};
  for (size_t byte = 0; byte < 256; ++byte) {
    auto state = static_cast<T>(byte);
    for (int bit = 0; bit < 8; ++bit)
      state = times_x(state, p);
    out[0][byte] = state;
  }
  for (size_t k = 1; k < out.size(); ++k) {
    for (size_t byte = 0; byte < 256; ++byte) {
      const T before = out[k - 1][byte];
      out[k][byte] = (before >> 8) ^ out[0][before & 255];
    }
  }
  return out;
}

template <auto P>
constexpr auto kTables = make_tables(P);

template <auto P>
State<P> one_byte(State<P> state, char byte) {
  return (state >> 8) ^ kTables<P>[0][(state ^ static_cast<unsigned char>(byte)) & 255];
}

template <auto P>
State<P> eight_bytes(State<P> state, uint64_t bytes) {
  const uint64_t v = bytes ^ state;
  const auto& t = kTables<P>;
  return t[7][v & 255] ^ t[6][(v >> 8) & 255] ^ t[5][(v >> 16) & 255] ^ t[4][(v >> 24) & 255] ^
         t[3][(v >> 32) & 255] ^ t[2][(v >> 40) & 255] ^ t[1][(v >> 48) & 255] ^ t[0][v >> 56];
}

template <auto P>
State<P> by_tables(std::string_view bytes, State<P> state) {
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  for (; end - at >= 8; at += 8)
    state = eight_bytes<P>(state, word(at));
  for (; at != end; ++at)
    state = one_byte<P>(state, *at);
  return state;
}

// -- with the processor's CRC instruction, one after the other ------------------------------------

#if defined(DRUMLIN_CRC_X86)

// x86 has the instruction for CRC-32C only.
template <auto P>
State<P> by_instruction(std::string_view bytes, State<P> state) {
  if constexpr (P != kCastagnoli) {
    return by_tables<P>(bytes, state);
  } else {
    const char* at = bytes.data();
    const char* const end = at + bytes.size();
    uint64_t wide = state;
    for (; end - at >= 8; at += 8)
      wide = _mm_crc32_u64(wide, word(at));
    state = static_cast<uint32_t>(wide);
    for (; at != end; ++at)
      state = _mm_crc32_u8(state, static_cast<unsigned char>(*at));
    return state;
  }
}

#elif defined(DRUMLIN_CRC_ARM)

// ARM has the instruction for both 32-bit CRCs.
template <auto P>
State<P> by_instruction(std::string_view bytes, State<P> state) {
  if constexpr (P == kNvme) {
    return by_tables<P>(bytes, state);
  } else {
    constexpr bool kIsC = P == kCastagnoli;
    const char* at = bytes.data();
    const char* const end = at + bytes.size();
    for (; end - at >= 8; at += 8) {
      const uint64_t eight = word(at);
      state = kIsC ? __crc32cd(state, eight) : __crc32d(state, eight);
    }
    for (; at != end; ++at) {
      const auto byte = static_cast<unsigned char>(*at);
      state = kIsC ? __crc32cb(state, byte) : __crc32b(state, byte);
    }
    return state;
  }
}

#endif

// -- with carry-less multiplication ---------------------------------------------------------------

#if defined(DRUMLIN_CRC_X86)

#define DRUMLIN_CRC_CLMUL __attribute__((target("pclmul")))
#define DRUMLIN_CRC_DOUBLE __attribute__((target("avx2,vpclmulqdq,pclmul")))
#define DRUMLIN_CRC_WIDE __attribute__((target("avx512f,vpclmulqdq,pclmul")))

// x^n modulo P.
template <typename T>
constexpr uint64_t power(T p, size_t n) {
  T out = T{1} << (8 * sizeof(T) - 1);
  for (; n > 0; --n)
    out = times_x(out, p);
  return out;
}

// The product of two reflected registers comes out one bit too low, as if multiplied by x once
// more: that is the 1 in the exponents below.

// Moves the state of a stream by N bytes. The product still goes through the instruction, which
// multiplies by x^32.
template <size_t kBytes>
constexpr uint64_t kMoveState = power(kCastagnoli, 8 * kBytes - 32 - 1);

DRUMLIN_CRC_CLMUL inline uint64_t product(uint64_t a, uint64_t b) {
  const __m128i out = _mm_clmulepi64_si128(_mm_cvtsi64_si128(static_cast<int64_t>(a)),
                                           _mm_cvtsi64_si128(static_cast<int64_t>(b)), 0);
  return static_cast<uint64_t>(_mm_cvtsi128_si64(out));
}

// Continues at `at` for as long as three streams of this size fit.
template <size_t kBytes>
DRUMLIN_CRC_CLMUL uint64_t by_streams(const char*& at, const char* end, uint64_t state) {
  while (end - at >= static_cast<ptrdiff_t>(3 * kBytes)) {
    const char* const last = at + kBytes - 8;
    uint64_t second = 0;
    uint64_t third = 0;
    for (; at != last; at += 8) {
      state = _mm_crc32_u64(state, word(at));
      second = _mm_crc32_u64(second, word(at + kBytes));
      third = _mm_crc32_u64(third, word(at + 2 * kBytes));
    }
    state = _mm_crc32_u64(state, word(at));
    second = _mm_crc32_u64(second, word(at + kBytes));
    const uint64_t moved =
        product(state, kMoveState<2 * kBytes>) ^ product(second, kMoveState<kBytes>);
    state = _mm_crc32_u64(third, word(at + 2 * kBytes) ^ moved);
    at += 2 * kBytes + 8;
  }
  return state;
}

// Moves a register of 16 bytes by N bytes: its first half, which has x^64 more, and its second.
template <auto P, size_t kBytes>
constexpr std::array<uint64_t, 2> kMove{power(P, 8 * kBytes + 64 - 1) << (64 - 8 * sizeof(P)),
                                        power(P, 8 * kBytes - 1) << (64 - 8 * sizeof(P))};

DRUMLIN_CRC_CLMUL inline __m128i load(const char* from) {
  return _mm_loadu_si128(reinterpret_cast<const __m128i*>(from));
}

template <auto P, size_t kBytes>
DRUMLIN_CRC_CLMUL inline __m128i moved(__m128i a) {
  const __m128i by = load(reinterpret_cast<const char*>(kMove<P, kBytes>.data()));
  return _mm_xor_si128(_mm_clmulepi64_si128(a, by, 0x00), _mm_clmulepi64_si128(a, by, 0x11));
}

// Folds four registers that follow each other in memory, and then what is left of the message, into
// one.
template <auto P>
DRUMLIN_CRC_CLMUL __attribute__((noinline)) State<P> finish(const __m128i* sums, const char* at,
                                                            const char* end) {
  __m128i sum = _mm_xor_si128(_mm_xor_si128(moved<P, 48>(sums[0]), moved<P, 32>(sums[1])),
                              _mm_xor_si128(moved<P, 16>(sums[2]), sums[3]));
  for (; end - at >= 16; at += 16)
    sum = _mm_xor_si128(moved<P, 16>(sum), load(at));
  char left[16];
  _mm_storeu_si128(reinterpret_cast<__m128i*>(left), sum);
  return by_instruction<P>({at, end}, by_instruction<P>({left, sizeof left}, 0));
}

template <auto P>
DRUMLIN_CRC_CLMUL State<P> by_folding(std::string_view bytes, State<P> state) {
  if (bytes.size() < 64) return by_instruction<P>(bytes, state);
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  __m128i a = _mm_xor_si128(load(at), _mm_cvtsi64_si128(static_cast<int64_t>(state)));
  __m128i b = load(at + 16);
  __m128i c = load(at + 32);
  __m128i d = load(at + 48);
  for (at += 64; end - at >= 64; at += 64) {
    a = _mm_xor_si128(moved<P, 64>(a), load(at));
    b = _mm_xor_si128(moved<P, 64>(b), load(at + 16));
    c = _mm_xor_si128(moved<P, 64>(c), load(at + 32));
    d = _mm_xor_si128(moved<P, 64>(d), load(at + 48));
  }
  const __m128i sums[] = {a, b, c, d};
  return finish<P>(sums, at, end);
}

template <auto P>
DRUMLIN_CRC_CLMUL State<P> by_multiplication(std::string_view bytes, State<P> state) {
  if constexpr (P != kCastagnoli) {
    return by_folding<P>(bytes, state);
  } else {
    const char* at = bytes.data();
    const char* const end = at + bytes.size();
    uint64_t wide = by_streams<1024>(at, end, state);
    wide = by_streams<64>(at, end, wide);
    return by_instruction<P>({at, end}, static_cast<uint32_t>(wide));
  }
}

DRUMLIN_CRC_DOUBLE inline __m256i load_double(const char* from) {
  return _mm256_loadu_si256(reinterpret_cast<const __m256i*>(from));
}

template <auto P, size_t kBytes>
DRUMLIN_CRC_DOUBLE inline __m256i moved_onto(__m256i a, __m256i onto) {
  constexpr auto kFirst = static_cast<int64_t>(kMove<P, kBytes>[0]);
  constexpr auto kSecond = static_cast<int64_t>(kMove<P, kBytes>[1]);
  const __m256i by = _mm256_set_epi64x(kSecond, kFirst, kSecond, kFirst);
  return _mm256_xor_si256(_mm256_xor_si256(_mm256_clmulepi64_epi128(a, by, 0x00), onto),
                          _mm256_clmulepi64_epi128(a, by, 0x11));
}

// Eight registers of 16 bytes, two in one.
template <auto P>
DRUMLIN_CRC_DOUBLE State<P> by_double_folding(std::string_view bytes, State<P> state) {
  // For short messages the instruction is faster than the end of the folding.
  if (bytes.size() < (P == kCastagnoli ? 1024 : 128)) return by_multiplication<P>(bytes, state);
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  const __m128i begin = _mm_cvtsi64_si128(static_cast<int64_t>(state));
  __m256i a = _mm256_xor_si256(load_double(at), _mm256_zextsi128_si256(begin));
  __m256i b = load_double(at + 32);
  __m256i c = load_double(at + 64);
  __m256i d = load_double(at + 96);
  for (at += 128; end - at >= 128; at += 128) {
    a = moved_onto<P, 128>(a, load_double(at));
    b = moved_onto<P, 128>(b, load_double(at + 32));
    c = moved_onto<P, 128>(c, load_double(at + 64));
    d = moved_onto<P, 128>(d, load_double(at + 96));
  }
  __m128i sums[4];
  _mm256_storeu_si256(reinterpret_cast<__m256i*>(sums), moved_onto<P, 64>(a, c));
  _mm256_storeu_si256(reinterpret_cast<__m256i*>(sums + 2), moved_onto<P, 64>(b, d));
  _mm256_zeroupper();  // as below
  return finish<P>(sums, at, end);
}

DRUMLIN_CRC_WIDE inline __m512i load_wide(const char* from) {
  return _mm512_loadu_si512(from);
}

template <auto P, size_t kBytes>
DRUMLIN_CRC_WIDE inline __m512i moved_onto(__m512i a, __m512i onto) {
  constexpr auto kFirst = static_cast<int64_t>(kMove<P, kBytes>[0]);
  constexpr auto kSecond = static_cast<int64_t>(kMove<P, kBytes>[1]);
  constexpr int kXorOfThree = 0x96;
  const __m512i by = _mm512_set4_epi64(kSecond, kFirst, kSecond, kFirst);
  return _mm512_ternarylogic_epi64(_mm512_clmulepi64_epi128(a, by, 0x00),
                                   _mm512_clmulepi64_epi128(a, by, 0x11), onto, kXorOfThree);
}

// Sixteen registers of 16 bytes, four in one.
template <auto P>
DRUMLIN_CRC_WIDE State<P> by_wide_folding(std::string_view bytes, State<P> state) {
  if (bytes.size() < 256) return by_multiplication<P>(bytes, state);
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  const __m128i begin = _mm_cvtsi64_si128(static_cast<int64_t>(state));
  __m512i a = _mm512_xor_si512(load_wide(at), _mm512_zextsi128_si512(begin));
  __m512i b = load_wide(at + 64);
  __m512i c = load_wide(at + 128);
  __m512i d = load_wide(at + 192);
  for (at += 256; end - at >= 256; at += 256) {
    a = moved_onto<P, 256>(a, load_wide(at));
    b = moved_onto<P, 256>(b, load_wide(at + 64));
    c = moved_onto<P, 256>(c, load_wide(at + 128));
    d = moved_onto<P, 256>(d, load_wide(at + 192));
  }
  d = moved_onto<P, 192>(a, moved_onto<P, 128>(b, moved_onto<P, 64>(c, d)));
  for (; end - at >= 64; at += 64)
    d = moved_onto<P, 64>(d, load_wide(at));
  __m128i sums[4];
  _mm512_storeu_si512(sums, d);
  _mm256_zeroupper();  // else all later SSE code is slower; g++ 12 omits it
  return finish<P>(sums, at, end);
}

#endif

#define DRUMLIN_CRC_IMPLEMENTATION(name, function)                \
  Implementation {                                                \
    name, function<kIeee>, function<kCastagnoli>, function<kNvme> \
  }

}  // namespace

std::vector<Implementation> implementations() {
  std::vector<Implementation> out{DRUMLIN_CRC_IMPLEMENTATION("tables", by_tables)};
#if defined(DRUMLIN_CRC_X86) || defined(DRUMLIN_CRC_ARM)
  out.push_back(DRUMLIN_CRC_IMPLEMENTATION("instruction", by_instruction));
#endif
#if defined(DRUMLIN_CRC_X86)
  if (!__builtin_cpu_supports("pclmul")) return out;
  out.push_back(DRUMLIN_CRC_IMPLEMENTATION("multiplication", by_multiplication));
  if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("vpclmulqdq")) return out;
  out.push_back(DRUMLIN_CRC_IMPLEMENTATION("double", by_double_folding));
  if (!__builtin_cpu_supports("avx512f")) return out;
  out.push_back(DRUMLIN_CRC_IMPLEMENTATION("wide", by_wide_folding));
#endif
  return out;
}

uint32_t update_crc32(std::string_view bytes, uint32_t state) {
  static const auto fastest = implementations().back().crc32;
  return fastest(bytes, state);
}

uint32_t update_crc32c(std::string_view bytes, uint32_t state) {
  static const auto fastest = implementations().back().crc32c;
  return fastest(bytes, state);
}

uint64_t update_crc64nvme(std::string_view bytes, uint64_t state) {
  static const auto fastest = implementations().back().crc64nvme;
  return fastest(bytes, state);
}

}  // namespace drumlin::crc
