#include "transfer/archive/import.h"

#include <map>
#include <set>
#include <utility>

#include "base/hash/digest.h"
#include "transfer/mirror/kms_keys.h"
#include "transfer/upload.h"
#include "transfer/workers.h"

namespace drumlin::transfer {
namespace {

// Larger entries are streamed from the archive, one at a time.
constexpr uint64_t kBufferedBytes = 16 << 20;

class Importer {
 public:
  Importer(Client& s3, Client& kv, const ImportOptions& options, ArchiveReader& archive,
           ImportCounts& counts)
      : s3_(s3),
        kv_(kv),
        options_(options),
        archive_(archive),
        counts_(counts),
        kms_keys_(s3, options.report) {}

  Status run(Workers& workers) {
    for (;;) {
      DRUMLIN_ASSIGN(std::optional<Entry> entry, archive_.next());
      if (!entry) return {};
      DRUMLIN_TRY(redirect(*entry));
      const bool to_kv = options_.into ? options_.into_namespace : entry->in_namespace();
      DRUMLIN_TRY(dispatch(workers, to_kv ? kv_ : s3_, *entry));
    }
  }

  // After run(), when no later entry of these keys can come.
  void report_conflicts() {
    for (const auto& [name, why] : conflicts_)
      fail(name, why);
  }

 private:
  Status redirect(Entry& entry) {
    if (!options_.into) {
      if (!entry.container.empty()) return {};
      DRUMLIN_TRY(archive_.skip());  // the cause may be damage
      return {Code::kInvalidArgument, "the archive names no bucket for " +
                                          display_name("", entry.key) +
                                          ": use --into BUCKET, or --into NAMESPACE --kv"};
    }
    const std::pair origin(entry.in_namespace(), entry.container);
    if (origin_.value_or(origin) != origin) {
      DRUMLIN_TRY(archive_.skip());
      return {Code::kInvalidArgument,
              "--into would merge several buckets or namespaces: export them one by one"};
    }
    origin_ = origin;
    entry.container = options_.into->name;
    entry.key = options_.into->prefix + entry.key;
    entry.link = options_.into->prefix + entry.link;
    if (options_.into_namespace) entry.info.part_bytes = 0;
    return {};
  }

  Status create_container(Client& client, const Entry& entry) {
    if (!created_.emplace(client.is_s3(), entry.container).second) return {};
    if (entry.has_content() && archive_.label()) {
      return {Code::kCorrupt, "the archive is invalid: a key precedes its bucket or namespace"};
    }
    std::string query;
    if (!client.is_s3())
      add_parameter(query, "partitions", value_of(entry.info.attributes, "partitions"));
    const Status status = client.ensure_bucket(entry.container, query);
    return status.ok() ? status : status.with_context(printable(entry.container));
  }

  Status dispatch(Workers& workers, Client& client, const Entry& entry) {
    DRUMLIN_TRY(create_container(client, entry));
    if (entry.kind == Entry::Kind::kSpecial) return skip(entry, "it is not a regular file");
    if (entry.kind == Entry::Kind::kHardLink) {
      DRUMLIN_TRY(workers.wait());
      return account(entry, store_link(client, entry));
    }
    if (!entry.has_content()) return {};
    const auto expiry = parse_time(value_of(entry.info.attributes, kExpiry));
    if (expiry && *expiry <= client.runtime().clock().wall() - 1s) {
      return skip(entry, "its time to live has ended");
    }
    Status read;
    const Body content = [&] {
      auto piece = archive_.read();
      read = piece.status();
      return piece;
    };
    if (entry.info.size > kBufferedBytes) {
      DRUMLIN_TRY(workers.wait());  // one of them may have the same key
      const Status stored = store(client, entry, content);
      return read.ok() ? account(entry, stored) : read;
    }
    DRUMLIN_ASSIGN(std::string bytes, read_all(content));
    return workers.start(entry.key, [this, &client, entry, body = body_of(std::move(bytes))] {
      return account(entry, store(client, entry, body));
    });
  }

  Status skip(const Entry& entry, const char* reason) {
    ++counts_.skipped;
    options_.report(display_name(entry.container, entry.key) + " is skipped: " + reason);
    return {};
  }

  Status account(const Entry& entry, const Status& status) {
    if (is_outage(status)) return status;
    const std::string name = display_name(entry.container, entry.key);
    const bool may_come_again = !archive_.label();
    if (status.ok()) {
      if (may_come_again) imported_.insert(id_of(entry));
      failed_keys_.erase(entry.key);
      conflicts_.erase(name);
      return {};
    }
    failed_keys_.insert(entry.key);
    if (may_come_again && status.is(Code::kAlreadyExists)) {
      conflicts_[name] = status.message();  // an earlier run may have written a later entry
    } else {
      fail(name, status.message());
    }
    return {};
  }

  void fail(const std::string& name, const std::string& why) {
    ++counts_.failed;
    options_.report(name + ": " + why);
  }

  static uint64_t id_of(const Entry& entry) {
    return xxh3(entry.key, xxh3(entry.container, entry.in_namespace() ? 1 : 0));
  }

  // The upload for an entry.
  Result<Upload> upload_of(const Client& client, const Entry& entry) {
    Upload what{entry.container, entry.key, entry.info, std::string()};
    if (!entry.guessed_type.empty()) what.info.attributes["content-type"] = entry.guessed_type;
    // In an export it only repeats the end in the attributes, which has a checksum.
    if (!archive_.label()) what.ttl_ms = entry.ttl_ms;
    if (client.is_s3()) DRUMLIN_TRY(kms_keys_.replace_in(entry.container, what.info.attributes));
    return what;
  }

  // Compares all but the content. A plain file has no content type, so any type matches.
  bool is_alike(const Entry& entry, ObjectInfo present) const {
    Attributes wanted = without_lock(entry.info.attributes);
    // A row's own time to live counts from its import, so any end matches.
    if (entry.ttl_ms != 0 && !archive_.label()) wanted[kExpiry].clear();
    if (!entry.guessed_type.empty()) present.attributes.erase("content-type");
    return present.size == entry.info.size && is_kept_alike(wanted, present.attributes) &&
           metadata_fingerprint(without_lock(present.attributes)) == metadata_fingerprint(wanted);
  }

  Status store_link(Client& client, Entry entry) {
    if (entry.link.empty() || failed_keys_.contains(entry.link)) {
      return {Code::kNotFound, "it is a hard link to a file that was not imported"};
    }
    DRUMLIN_ASSIGN(const Download original, download(client, {entry.container, entry.link}));
    entry.info.size = original.info.size;
    return store(client, entry, original.body);
  }

  static Result<bool> has_content(Client& client, const Entry& entry, const Body& body) {
    DRUMLIN_ASSIGN(const Download present, download(client, {entry.container, entry.key}));
    DRUMLIN_ASSIGN(const std::string stored, sha256_of(client.runtime(), present.body));
    DRUMLIN_ASSIGN(const std::string archived, sha256_of(client.runtime(), body));
    return stored == archived;
  }

  Status store(Client& client, const Entry& entry, const Body& body) {
    DRUMLIN_ASSIGN(Upload what, upload_of(client, entry));
    const auto present = stat_object(client, {entry.container, entry.key});
    if (present.is(Code::kNotFound) || present.is(Code::kInvalidArgument)) {
      return write(client, what, body);  // unlike HEAD, its refusal says what is invalid
    }
    DRUMLIN_TRY(present.status());
    const bool alike = is_alike(entry, *present);
    const bool overwrite = options_.overwrite || imported_.contains(id_of(entry));
    // Lines that a user has edited may still have their old ETag.
    bool equal = alike && archive_.label() && present->etag == entry.info.etag;
    if (alike && !equal && !overwrite) {
      DRUMLIN_ASSIGN(equal, has_content(client, entry, body));
    }
    if (!equal && overwrite) {
      // The body can be read only once, so it is compared on its way to the server.
      what.replaces = present->etag;
      what.before_commit = [&](const std::string& etag) {
        equal = alike && etag == present->etag && what.ttl_ms == 0;
        return equal ? Status(Code::kCancelled) : Status();
      };
      Status written = write(client, what, body);
      if (!equal) return written;
    }
    if (!equal) {
      return {Code::kAlreadyExists,
              "it exists with other content or metadata, and is kept: --overwrite replaces it"};
    }
    ++counts_.unchanged;
    return {};
  }

  Status write(Client& client, const Upload& what, const Body& body) {
    DRUMLIN_TRY(upload(client, what, body).status());
    ++counts_.written;
    counts_.bytes += what.info.size;
    return {};
  }

  Client& s3_;
  Client& kv_;
  const ImportOptions& options_;
  ArchiveReader& archive_;
  ImportCounts& counts_;
  std::optional<std::pair<bool, std::string>> origin_;  // of the entries that go to options_.into
  std::set<std::pair<bool, std::string>> created_;
  std::set<std::string> failed_keys_;
  KmsKeys kms_keys_;
  std::set<uint64_t> imported_;  // id_of() the keys that have the content of an earlier entry
  std::map<std::string, std::string> conflicts_;  // by display_name(): the message
};

}  // namespace

Status import_archive(Client& s3, Client& kv, const ImportOptions& options, ArchiveReader& archive,
                      ImportCounts& counts) {
  Importer importer(s3, kv, options, archive, counts);
  Status status = Workers::run(s3.runtime(), options.parallel,
                               [&](Workers& workers) { return importer.run(workers); });
  importer.report_conflicts();
  return status;
}

}  // namespace drumlin::transfer
