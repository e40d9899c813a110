// CallRecorder: turns the clients' requests and responses into calls for the linearizability
// checker (sim/check/linearizability). It sees every request of S3Client, and uses only the
// messages.
//
//   a page of a listing    a read of each key that the page has or lacks
//   DeleteObjects          a delete of each key
//   CopyObject             a read of the source, and a put of any tags that the source may have
//                          had; likewise of its metadata, if that is kept
//   several requests with  one call, which takes effect once. Ids are kept for 15 minutes, so if a
//   the same id            clock may be far off (`ids_expire`), each may take effect
//   a range                a read without the bytes, which check_body() compares
//   multipart uploads      a put at completion; UploadChecker checks their listings
//
// A request that was refused for any reason but the object's state had no effect.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "http/message.h"
#include "sim/check/linearizability/search.h"
#include "sim/check/linearizability/upload_checker.h"
#include "sim/check/verdict.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {

class CallRecorder {
 public:
  // `buckets` exist during the whole run; requests for other buckets are not checked.
  CallRecorder(std::set<std::string> buckets, bool ids_expire)
      : buckets_(std::move(buckets)), ids_expire_(ids_expire) {}

  // `body` has no transfer encoding. Returns the request's number for on_response().
  size_t on_request(uint32_t client, Instant now, const http::RequestHead& head,
                    std::string_view body);
  void on_response(size_t request, const S3Answer& answer);

  // Checks every object. Call once, after all clients have finished.
  void judge(Verdict& verdict);

 private:
  struct Target;
  enum class Kind : uint8_t {
    kOther,
    kObject,
    kUpload,  // its creation
    kPart,
    kAbort,
    kUploads,  // a page of them
    kParts,
    kCopy,
    kDeleteMany,
    kListing,
  };
  struct Sent {
    Kind kind = Kind::kOther;
    bool heard = false;
    bool head = false;
    uint64_t begun = 0;
    uint32_t client = 0;
    Instant at{};
    std::vector<size_t> calls;  // in calls_
    std::string bucket;
    // Of uploads.
    linearizability::UploadChecker::Name upload;
    linearizability::Content content;  // that the object will have, without the bytes
    linearizability::UploadChecker::Part part;
    linearizability::UploadChecker::Page page;
    linearizability::UploadChecker::PartsPage parts;
    // kListing: the keys that the page can have.
    std::string prefix;
    std::string after;
    bool continues = false;  // starts at a key that only the continuation token knows
    bool grouped = false;    // by a delimiter
  };
  struct RecordedCall {
    std::string object;  // "bucket/key"
    linearizability::Call call;
    uint32_t requests = 1;
    uint32_t undone = 0;  // of these, had no effect
  };
  struct Upload {
    linearizability::Content content;
    std::map<std::pair<std::string, std::string>, std::string> parts;  // by number and ETag
  };
  struct Copy {
    size_t call;  // in calls_: the put
    std::string from;
    bool keeps_description;
    bool keeps_tags;
  };
  struct Bytes {
    linearizability::Text body = 0;
    uint64_t size = 0;
    linearizability::Text md5 = 0;
  };

  // Returns the call's index in calls_.
  size_t add(const Sent& sent, std::string object, linearizability::Request request);
  // Adds the call to sent.calls; if `id` is known, adds the existing call instead.
  void add_once(Sent& sent, std::string object, linearizability::Request request,
                const std::string& id);
  void on_object_request(Sent& sent, const Target& target, const http::RequestHead& head,
                         std::string_view body);
  void on_put_request(Sent& sent, const Target& target, const http::RequestHead& head,
                      std::string_view body);
  void on_copy_request(Sent& sent, const Target& target, const http::RequestHead& head);
  void on_part_request(Sent& sent, const Target& target, std::string_view body);
  void on_complete_request(Sent& sent, const Target& target, const http::RequestHead& head,
                           std::string_view body);
  static void on_uploads_page_request(Sent& sent, const Target& target);
  static void on_parts_page_request(Sent& sent, const Target& target);
  void on_delete_many_request(Sent& sent, const Target& target, std::string_view body);
  void put_together(Upload& upload, std::string_view chosen);
  void set_bytes(linearizability::Content& content, std::string_view bytes);
  void set_tags(linearizability::Content& content, std::vector<std::string> tags);
  linearizability::Content described(const http::Headers& headers);
  linearizability::Conditions conditions(const http::Headers& headers);
  linearizability::Text condition(std::string_view etag);

  void on_object_response(const Sent& sent, const S3Answer& answer);
  void on_copy_response(const Sent& sent, const S3Answer& answer);
  void on_delete_many_response(const Sent& sent, const S3Answer& answer);
  void on_listing_response(const Sent& sent, const S3Answer& answer);
  void on_upload_response(const Sent& sent, const S3Answer& answer);
  void on_end_response(const Sent& sent, const S3Answer& answer);
  void on_uploads_page_response(const Sent& sent, const S3Answer& answer);
  void on_parts_page_response(const Sent& sent, const S3Answer& answer);
  void observe(const Sent& sent, std::string object, linearizability::Answer told);
  void tell(size_t call, linearizability::Answer told);
  linearizability::Answer read_answer(const S3Answer& answer, bool head);
  linearizability::Answer write_answer(const S3Answer& answer);
  void resolve_copies();

  const std::set<std::string> buckets_;
  const bool ids_expire_;
  linearizability::Texts texts_;
  uint64_t events_ = 0;
  std::vector<Sent> sent_;
  std::vector<RecordedCall> calls_;
  std::map<std::string, size_t> ids_;      // to calls_
  std::map<std::string, Upload> uploads_;  // by object and id
  linearizability::UploadChecker upload_pages_;
  std::vector<Copy> copies_;
  std::map<linearizability::Text, Bytes> bytes_;  // by ETag
  std::map<linearizability::Text, std::set<linearizability::Text>>
      descriptions_;  // that a body may have had
  // Sets of tags, and their size, that an object may have had.
  std::map<std::string, std::set<std::pair<linearizability::Text, uint32_t>>> tags_;
};

}  // namespace drumlin::sim
