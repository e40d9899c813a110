// What a node reads from its drives, and what other nodes send about fragments.
#include "base/check.h"
#include "drives/body_file.h"
#include "drives/labels.h"
#include "replica/coding/messages.h"
#include "replica/coding/report.h"
#include "targets.h"

namespace drumlin::fuzz {
namespace {

template <typename Message>
void decodes_or_refuses(std::string_view input) {
  const auto decoded = decode_value<Message>(input, "message");
  DRUMLIN_CHECK(decoded.ok() || is_verdict(decoded.status()));
}

}  // namespace

// Whatever is accepted must encode to the same bytes.
void body_files(std::string_view input) {
  const auto trailer = drives::Trailer::decode(input);
  DRUMLIN_CHECK(trailer.ok() ? trailer->encode() == input : is_verdict(trailer.status()));
  const auto label = drives::Label::decode(input);
  DRUMLIN_CHECK(label.ok() ? label->encode() == input : is_verdict(label.status()));
  const auto table = drives::decode_table(input);
  DRUMLIN_CHECK(table.ok() ? drives::encode_table(*table) == input : is_verdict(table.status()));
  if (const auto id = drives::FileId::of_name(0, input)) DRUMLIN_CHECK(id->path().ends_with(input));
}

void coding_wire(std::string_view input) {
  decodes_or_refuses<replica::FinishFragment>(input);
  decodes_or_refuses<replica::ListedFragments>(input);
  decodes_or_refuses<replica::CheckFragments>(input);
  decodes_or_refuses<replica::HolderEpochs>(input);
  const auto cell = replica::StoreCell::decode(Blob(std::string(input)));
  DRUMLIN_CHECK(cell.ok() || is_verdict(cell.status()));
  decode_plain<replica::CodingReport>(input, "report").status().ignore();
  const auto got = decode_value<replica::GotLayout>(input, "layout");
  DRUMLIN_CHECK(got.ok() || is_verdict(got.status()));
  if (!got.ok() || !got->sound()) return;
  const coding::Geometry geometry = got->layout.set.geometry_of(got->layout.body);
  uint64_t covered = 0;
  for (const coding::Geometry::Extent& extent : geometry.extents(0, UINT64_MAX))
    covered += extent.count;
  DRUMLIN_CHECK_EQ(covered, geometry.size);
}

}  // namespace drumlin::fuzz
