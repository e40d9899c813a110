// UploadPart.
#include <fmt/format.h>

#include "s3/body/body.h"
#include "s3/body/large_body.h"
#include "s3/config/encryption.h"
#include "s3/multipart/upload.h"
#include "s3/protocol/operations.h"

namespace drumlin::s3 {

// Whether there is such an upload is known before the body is asked for.
Outcome<Response> upload_part(Context& context, const Request& request) {
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(const uint64_t upload, upload_of(request));
  DRUMLIN_S3_ASSIGN(const uint32_t number, part_number_of(request));
  DRUMLIN_S3_ASSIGN(const BodyPlan plan,
                    plan_body(request, context.settings.max_put_bytes, /*required=*/true));
  const auto known = context.ask(store::ListParts{target.bucket, target.key, upload});
  if (!known.ok()) return bucket_error(known.status(), target.bucket);
  if (!known->found) return no_such_upload(request);
  const std::string& seal = known->upload.attributes.seal;
  DRUMLIN_S3_ASSIGN(const std::string key, customer_key_of(request.head.headers));
  DRUMLIN_S3_TRY(check_part_key(seal, key));
  const UploadChecksum checksum = UploadChecksum::decode(known->upload.checksum);
  const auto promised =
      plan.checksum.expected ? plan.checksum.expected->kind : plan.checksum.in_trailer;
  if (checksum.kind.has_value() && promised.has_value() && promised != checksum.kind) {
    return Error(ErrorCode::kInvalidRequest,
                 fmt::format("Checksum Type mismatch occurred, expected checksum Type: {}, actual "
                             "checksum Type: {}",
                             checksum_name(*checksum.kind), checksum_name(*promised)));
  }
  DRUMLIN_S3_ASSIGN(const auto memory, acquire_chunks(context, plan.size, context.deadline()));
  DRUMLIN_S3_ASSIGN(const auto writer,
                    DraftWriter::begin(context, part_draft(target, number, seal, key), plan.size));
  BodyReader reader(context, request, plan, checksum.kind);
  DRUMLIN_S3_ASSIGN(const Digests digests, writer->take(reader, plan.size));
  Response response;
  add_encryption(seal, response.headers);
  response.headers.append("ETag", "\"" + digests.md5_hex + "\"");
  shard::Pairs checksums;
  if (digests.checksum.has_value()) {
    checksums.emplace_back(checksum_name(digests.checksum->kind), digests.checksum->base64);
    response.headers.append(checksum_header(digests.checksum->kind), digests.checksum->base64);
  }
  const auto put =
      context.ask(store::PutPart{target.bucket, target.key, upload, number, digests.md5_hex,
                                 std::move(checksums), writer->draft()});
  if (!put.ok()) return bucket_error(put.status(), target.bucket);
  if (put->outcome != store::Written::Outcome::kDone) return no_such_upload(request);
  return response;
}

}  // namespace drumlin::s3
