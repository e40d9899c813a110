// The record of an object in three encodings that can gain fields: that of shard/codec.h, envelopes
// that say version and length of each record, and Cap'n Proto. See
// docs/decisions/0028-added-fields.md.
#include <benchmark/benchmark.h>
#include <capnp/message.h>
#include <capnp/serialize.h>

#include <array>

#include "base/check.h"
#include "bench/micro/record.capnp.h"
#include "rpc/capnp.h"
#include "shard/codec.h"

namespace drumlin::bench {
namespace {

shard::ObjectRecord example() {
  shard::ObjectRecord out;
  out.attributes.etag = "0123456789abcdef0123456789abcdef";
  out.attributes.headers = {{"Content-Type", "application/octet-stream"}};
  out.attributes.checksums = {{"crc64nvme", "AAAAAAAAAAA="}};
  out.size = 4096;
  out.version = 123456;
  out.modified = WallTime(Duration(1766000000000000000));
  out.body = {3, 123456, shard::BodyKind::kInline, 0};
  return out;
}

struct AddedFields {
  static std::string encode(const shard::ObjectRecord& record) { return encode_value(record); }
  static shard::ObjectRecord decode(std::string_view bytes) {
    return decode_value<shard::ObjectRecord>(bytes, "record").value();
  }
};

// Each record within the value: u8 version | u8 oldest reader | u32 length | fields.
struct Envelopes {
  class Envelope {
   public:
    explicit Envelope(std::string& out) : out_(out) {
      Writer writer(out);
      writer.u8(1);
      writer.u8(1);
      writer.u32(0);
      at_ = out.size();
    }
    ~Envelope() { store_le(out_.data() + at_ - 4, static_cast<uint32_t>(out_.size() - at_)); }

   private:
    std::string& out_;
    size_t at_;
  };
  static Reader open(Reader& reader) {
    DRUMLIN_CHECK_EQ(reader.u8(), 1);
    reader.u8();
    return Reader(reader.bytes());
  }
  static void put(Writer& writer, const shard::Pairs& pairs) {
    writer.u32(static_cast<uint32_t>(pairs.size()));
    for (const auto& [name, value] : pairs) {
      writer.bytes(name);
      writer.bytes(value);
    }
  }
  static void take(Reader& reader, shard::Pairs& pairs) {
    for (uint32_t n = reader.u32(); n > 0 && reader.ok(); --n) {
      std::string name(reader.bytes());
      pairs.emplace_back(std::move(name), std::string(reader.bytes()));
    }
  }
  static std::string encode(const shard::ObjectRecord& record) {
    std::string out;
    Writer writer(out);
    const Envelope whole(out);
    {
      const Envelope attributes(out);
      writer.bytes(record.attributes.etag);
      put(writer, record.attributes.headers);
      put(writer, record.attributes.user);
      put(writer, record.attributes.checksums);
    }
    writer.u64(record.size);
    writer.u64(record.version);
    writer.i64(unix_nanos(record.modified));
    const Envelope body(out);
    writer.u32(record.body.shard);
    writer.u64(record.body.index);
    writer.u32(static_cast<uint32_t>(record.body.kind));
    return out;
  }
  static shard::ObjectRecord decode(std::string_view bytes) {
    Reader all(bytes);
    Reader whole = open(all);
    shard::ObjectRecord out;
    Reader attributes = open(whole);
    out.attributes.etag = attributes.bytes();
    take(attributes, out.attributes.headers);
    take(attributes, out.attributes.user);
    take(attributes, out.attributes.checksums);
    out.size = whole.u64();
    out.version = whole.u64();
    out.modified = WallTime(Duration(whole.i64()));
    Reader body = open(whole);
    out.body.shard = body.u32();
    out.body.index = body.u64();
    out.body.kind = static_cast<shard::BodyKind>(body.u32());
    DRUMLIN_CHECK(attributes.ok() && whole.ok() && body.ok());
    return out;
  }
};

struct CapnProto {
  static void put(capnp::List<wire::Pair>::Builder list, const shard::Pairs& pairs) {
    for (unsigned i = 0; i < pairs.size(); ++i) {
      list[i].setName(pairs[i].first);
      list[i].setValue(pairs[i].second);
    }
  }
  static shard::Pairs take(capnp::List<wire::Pair>::Reader list) {
    shard::Pairs out;
    for (const auto pair : list)
      out.emplace_back(pair.getName().cStr(), pair.getValue().cStr());
    return out;
  }
  static std::string encode(const shard::ObjectRecord& record) {
    std::array<capnp::word, 128> scratch{};
    capnp::MallocMessageBuilder message(kj::arrayPtr(scratch.data(), scratch.size()));
    auto out = message.initRoot<wire::ObjectRecord>();
    const shard::ObjectAttributes& from = record.attributes;
    out.setEtag(from.etag);
    put(out.initHeaders(static_cast<unsigned>(from.headers.size())), from.headers);
    put(out.initUser(static_cast<unsigned>(from.user.size())), from.user);
    put(out.initChecksums(static_cast<unsigned>(from.checksums.size())), from.checksums);
    out.setSize(record.size);
    out.setVersion(record.version);
    out.setModified(unix_nanos(record.modified));
    out.setBodyShard(record.body.shard);
    out.setBodyIndex(record.body.index);
    out.setBodyKind(static_cast<uint32_t>(record.body.kind));
    return rpc::flatten(message);
  }
  static shard::ObjectRecord decode(std::string_view bytes) {
    shard::ObjectRecord out;
    const Status read =
        rpc::parse<wire::ObjectRecord>(bytes, [&](wire::ObjectRecord::Reader in) -> Status {
          out.attributes = {in.getEtag().cStr(), take(in.getHeaders()), take(in.getUser()),
                            take(in.getChecksums())};
          out.size = in.getSize();
          out.version = in.getVersion();
          out.modified = WallTime(Duration(in.getModified()));
          out.body = {in.getBodyShard(), in.getBodyIndex(),
                      static_cast<shard::BodyKind>(in.getBodyKind()), 0};
          return {};
        });
    DRUMLIN_CHECK(read.ok(), read.to_string());
    return out;
  }
};

template <typename Format>
void encode(benchmark::State& state) {
  const shard::ObjectRecord record = example();
  size_t bytes = 0;
  for (auto _ : state)
    benchmark::DoNotOptimize(bytes = Format::encode(record).size());
  state.counters["bytes"] = static_cast<double>(bytes);
}
template <typename Format>
void decode(benchmark::State& state) {
  const std::string bytes = Format::encode(example());
  for (auto _ : state)
    benchmark::DoNotOptimize(Format::decode(bytes).version);
}
BENCHMARK(encode<AddedFields>)->Name("record/encode/added fields");
BENCHMARK(encode<Envelopes>)->Name("record/encode/envelopes");
BENCHMARK(encode<CapnProto>)->Name("record/encode/capnproto");
BENCHMARK(decode<AddedFields>)->Name("record/decode/added fields");
BENCHMARK(decode<Envelopes>)->Name("record/decode/envelopes");
BENCHMARK(decode<CapnProto>)->Name("record/decode/capnproto");

}  // namespace
}  // namespace drumlin::bench
