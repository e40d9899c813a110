#include "api/archive/archive.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "api/archive/contents.h"
#include "api/archive/entry_names.h"
#include "base/hash/digest.h"
#include "base/text/utc.h"
#include "http/date.h"

namespace drumlin::api {
namespace {

constexpr size_t kArchiveBufferBytes = 256 << 10;

Result<ArchiveQuery> read_archive_query(const AdminCall& call) {
  ArchiveQuery out{call.names[0], call.parameter("prefix").value_or(""), {}, {}};
  if (!out.prefix.empty() && !out.prefix.ends_with('/'))
    return call.bad_request("prefix names a folder: end it with \"/\"");
  if (const auto time = call.parameter("as_of")) {
    out.as_of = parse_rfc3339(*time);
    if (!out.as_of) return call.bad_request("as_of is a time such as 2026-11-24T12:31:05Z");
  }
  std::vector<std::string> names;
  for (auto& [name, value] : parameters_of(call.exchange.head().target)) {
    if (name == "name") names.push_back(std::move(value));
  }
  std::ranges::sort(names);
  for (std::string& name : names) {
    if (name.empty()) return call.bad_request("name is empty: leave it out for the whole folder");
    const std::string_view last = out.names.empty() ? std::string_view() : out.names.back();
    if (name != last && !(last.ends_with('/') && name.starts_with(last)))
      out.names.push_back(std::move(name));
  }
  return out;
}

// Named after the only selected name, or else the folder or the bucket.
std::string disposition_of(const ArchiveQuery& query) {
  const std::string path =
      query.bucket + "/" + query.prefix + (query.names.size() == 1 ? query.names[0] : "");
  std::string_view name = std::string_view(path).substr(0, path.find_last_not_of('/') + 1);
  name.remove_prefix(name.rfind('/') + 1);
  const std::string encoded = percent_encode(name, false);
  return fmt::format("attachment; filename=\"{0}.zip\"; filename*=UTF-8''{0}.zip", encoded);
}

class ArchiveWriter {
 public:
  ArchiveWriter(const AdminCall& call, const S3Requests& s3, const ArchiveQuery& query,
                std::deque<ArchiveItem>& items)
      : call_(call), s3_(s3), query_(query), items_(items), names_([&items](std::string_view key) {
          const auto found = std::ranges::lower_bound(items, key, {}, &ArchiveItem::key);
          return found == items.end() ? std::string_view() : found->key;
        }) {}

  Status write_all() {
    for (ArchiveItem& item : items_)
      DRUMLIN_TRY(write_item(item));
    const uint64_t directory = offset_;
    for (const ArchiveItem& item : items_)
      DRUMLIN_TRY(
          write(zip::central_header(names_.name_of(item.key, item.is_folder()), item.entry)));
    DRUMLIN_TRY(write(zip::end_records(items_.size(), directory, offset_ - directory)));
    DRUMLIN_TRY(flush());
    return call_.exchange.finish();
  }

  void break_off(std::string_view reason) {
    buffer_ += zip::broken_end(reason);
    flush().ignore();
  }

 private:
  Status write_item(ArchiveItem& item) {
    zip::Entry& entry = item.entry;
    entry.offset = offset_;
    const auto begin = [&] {
      return write(zip::local_header(names_.name_of(item.key, item.is_folder()), entry));
    };
    // The object may have been replaced since it was listed.
    const auto on_head = [&](const http::ResponseHead& head) {
      entry.size = head.content_length.value_or(0);
      entry.modified = http::parse_date(head.headers.get("Last-Modified")).value_or(entry.modified);
      return begin();
    };
    const auto on_body = [&](std::string_view piece) {
      entry.crc = crc32(piece, entry.crc);
      return write(piece);
    };
    DRUMLIN_TRY(item.is_folder()
                    ? begin()
                    : s3_.send(request_for(query_, item),
                               fmt::format("cannot read \"{}{}\"", query_.prefix, item.key),
                               {on_head, on_body}));
    return write(zip::data_descriptor(entry));
  }

  Status write(std::string_view bytes) {
    offset_ += bytes.size();
    if (buffer_.size() + bytes.size() > kArchiveBufferBytes) DRUMLIN_TRY(flush());
    if (bytes.size() > kArchiveBufferBytes) return call_.exchange.write(bytes);
    buffer_.append(bytes);
    return {};
  }

  Status flush() {
    DRUMLIN_TRY(call_.exchange.write(buffer_));
    buffer_.clear();
    // A fast client never makes the write wait, and other requests must get their turn.
    call_.services.runtime.scheduler().yield();
    return {};
  }

  const AdminCall& call_;
  const S3Requests& s3_;
  const ArchiveQuery& query_;
  std::deque<ArchiveItem>& items_;
  EntryNames names_;
  std::string buffer_;
  uint64_t offset_ = 0;
};

}  // namespace

Result<Response> get_archive(const AdminCall& call) {
  DRUMLIN_ASSIGN(const ArchiveQuery query, read_archive_query(call));
  const S3Requests s3(call);
  DRUMLIN_ASSIGN(ArchiveContents contents, list_archive(call, s3, query));
  http::ResponseHead head = head_of(200, "application/zip");
  head.headers.append("Content-Disposition", disposition_of(query));
  DRUMLIN_TRY(call.exchange.begin_chunked(std::move(head)));
  ArchiveWriter writer(call, s3, query, contents.items);
  const Status written = call.translate(writer.write_all());
  if (written.ok()) return already_sent();
  if (call.exchange.responded()) {
    writer.break_off("This archive is incomplete: " + written.message());
    call.note.status = call.error.code.status;
    call.services.observer.log.info(
        "api", "archive broken off",
        {{"user", call.caller.who.name}, {"bucket", query.bucket}, {"why", written.message()}});
  }
  return written;
}

}  // namespace drumlin::api
