#include "s3/xml.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/text/utc.h"
#include "observe/log.h"
#include "s3/protocol/extensions.h"

namespace drumlin::s3 {

void listed_time(const XmlNode& node, std::string_view name, WallTime time, bool milliseconds) {
  milliseconds ? node.text(name, rfc3339(time)) : node.time(name, time);
}

Error malformed_xml(std::string_view why) {
  return {ErrorCode::kMalformedXml,
          fmt::format("{}: {}", info(ErrorCode::kMalformedXml).message, observe::json_safe(why))};
}

Outcome<XmlElement> read_xml(std::string_view body, std::string_view root) {
  XmlError error;
  if (auto tree = read_shaped_xml(body, xml_shape(root), error)) return std::move(*tree);
  if (auto extension = refuse_extension_element(error.unknown_element))
    return std::move(*extension);
  return malformed_xml(error.message);
}

void copy_children(const XmlElement& from, const XmlNode& to) {
  for (const XmlElement& child : from.children) {
    if (child.children.empty()) {
      to.text(child.name, child.text);
    } else {
      to.item(child.name, [&](const XmlNode& node) { copy_children(child, node); });
    }
  }
}

}  // namespace drumlin::s3
