#include "api/archive/contents.h"

#include <fmt/format.h>

#include <utility>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "http/date.h"
#include "xml/element.h"

namespace drumlin::api {
namespace {

// The first step is not reserved, so a small archive needs no more of the share than a GET.
constexpr size_t kArchiveMemoryStep = 1 << 20;

std::string decoded_field(const XmlElement& parent, std::string_view name) {
  return percent_decode(parent.get(name), /*plus_is_space=*/true).value_or("");
}

class ArchiveLister {
 public:
  ArchiveLister(const AdminCall& call, const S3Requests& s3, const ArchiveQuery& query)
      : call_(call), s3_(s3), query_(query) {}

  // `name` is empty for the whole prefix.
  Status add_name(const std::string& name) {
    const std::string key = query_.prefix + name;
    const bool is_object = !name.empty() && !name.ends_with('/');
    if (is_object && !query_.as_of) {
      // Reading an object does not need the right to list it.
      http::RequestHead head = request_for(query_, {name, {}, {}});
      head.method = "HEAD";
      DRUMLIN_TRY(s3_.send(std::move(head), fmt::format("cannot read \"{}\"", key), {}));
      return add({name, {}, {}});
    }
    found_ = false;
    DRUMLIN_TRY(add_listing(key, is_object));
    if (found_) return {};
    return {Code::kNotFound,
            fmt::format("there {} nothing at \"{}/{}\"", query_.as_of ? "was at that time" : "is",
                        query_.bucket, key)};
  }

  ArchiveContents take() { return std::move(out_); }

 private:
  Result<XmlElement> page_of(const std::string& prefix, const std::string& position) const {
    http::RequestHead request;
    request.target = fmt::format(
        "/{}?{}&encoding-type=url&prefix={}{}", percent_encode(query_.bucket, false),
        query_.as_of ? "versions" : "list-type=2", percent_encode(prefix, false), position);
    std::string document;
    const auto collect = [&](std::string_view piece) {
      document.append(piece);
      return Status();
    };
    DRUMLIN_TRY(s3_.send(std::move(request),
                         fmt::format("cannot list \"{}/{}\"", query_.bucket, prefix),
                         {{}, collect}));
    return parse_xml(document);
  }

  std::string position_after(const XmlElement& page) const {
    if (!query_.as_of)
      return "&continuation-token=" + percent_encode(page.get("NextContinuationToken"), false);
    return fmt::format("&key-marker={}&version-id-marker={}",
                       percent_encode(decoded_field(page, "NextKeyMarker"), false),
                       percent_encode(page.get("NextVersionIdMarker"), false));
  }

  Status add_listing(const std::string& prefix, bool only_that_key) {
    std::string decided;  // the last key whose version has been chosen
    for (std::string position;;) {
      DRUMLIN_ASSIGN(const XmlElement page, page_of(prefix, position));
      for (const XmlElement& listed : page.children) {
        const std::string key = decoded_field(listed, "Key");
        if (key.empty() || key == decided) continue;
        if (only_that_key && key != prefix) return {};
        const WallTime modified = parse_rfc3339(listed.get("LastModified")).value_or(WallTime());
        // The versions of a key are listed from the newest to the oldest.
        if (query_.as_of && modified > *query_.as_of) continue;
        decided = key;
        if (listed.name == "DeleteMarker") continue;
        found_ = true;
        const uint64_t size = parse_unsigned(listed.get("Size")).value_or(0);
        if (key == query_.prefix && size == 0) continue;  // the folder itself
        DRUMLIN_TRY(add({std::string_view(key).substr(query_.prefix.size()),
                         listed.get("VersionId"),
                         {.size = size, .modified = modified}}));
      }
      if (page.get("IsTruncated") != "true") return {};
      position = position_after(page);
    }
  }

  Status add(ArchiveItem item) {
    text_bytes_ += item.key.size() + item.version.size();
    if (out_.items.size() == kMaxArchiveObjects || text_bytes_ > kMaxArchiveNameBytes) {
      return call_.refuse(400, "TooLarge",
                          fmt::format("an archive has at most {} objects, with {} MiB of names: "
                                      "download smaller folders, or use an S3 client",
                                      kMaxArchiveObjects, kMaxArchiveNameBytes >> 20));
    }
    item.key = out_.texts.copy(item.key);
    item.version = out_.texts.copy(item.version);
    out_.items.push_back(item);
    const size_t used = text_bytes_ + out_.items.size() * sizeof(ArchiveItem);
    if (used / kArchiveMemoryStep == out_.memory.size()) return {};
    store::Store& store = call_.services.store;
    const uint64_t user = call_.caller.who.user;
    const store::TakeMemory step{user, kArchiveMemoryStep};
    if (!store.ask(step, store::for_front(call_.deadline())).ok()) {
      return {Code::kExhausted,
              "the list of this archive does not fit into your share of the node's memory: wait "
              "for your other transfers, or download smaller folders"};
    }
    out_.memory.emplace_back(store, user, kArchiveMemoryStep);
    return {};
  }

  const AdminCall& call_;
  const S3Requests& s3_;
  const ArchiveQuery& query_;
  ArchiveContents out_;
  size_t text_bytes_ = 0;
  bool found_ = false;  // something of the present name
};

}  // namespace

Result<ArchiveContents> list_archive(const AdminCall& call, const S3Requests& s3,
                                     const ArchiveQuery& query) {
  ArchiveLister lister(call, s3, query);
  if (query.names.empty()) DRUMLIN_TRY(lister.add_name(""));
  for (const std::string& name : query.names)
    DRUMLIN_TRY(lister.add_name(name));
  return lister.take();
}

http::RequestHead request_for(const ArchiveQuery& query, const ArchiveItem& item) {
  http::RequestHead out;
  out.target = fmt::format("/{}/{}{}", percent_encode(query.bucket, false),
                           percent_encode(query.prefix), percent_encode(item.key));
  if (!item.version.empty()) out.target += "?versionId=" + percent_encode(item.version, false);
  // This version can be overwritten after it was listed.
  if (item.version == "null")
    out.headers.append("If-Unmodified-Since", http::format_date(item.entry.modified));
  return out;
}

}  // namespace drumlin::api
