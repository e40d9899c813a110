// The XML documents of S3 as plain values: elements and text, without attributes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace drumlin::transfer {

struct Xml {
  std::string name;
  std::string text;  // empty if there are children
  std::vector<Xml> children;

  // The text of the first child of that name, or empty.
  std::string get(std::string_view child) const;
  // The children of the first child of that name, or none.
  std::vector<Xml> items(std::string_view child) const;
  // Equal for elements that differ only in layout, empty elements and the order of differently
  // named children. Empty if there is no text at any depth.
  std::string canonical() const;
};

// kCorrupt if it is malformed, or if `root` is given and the root element has another name.
Result<Xml> parse_xml(std::string_view document, std::string_view root = {});

// An element around other elements, and one around text, which is escaped.
std::string xml_element(std::string_view name, std::string_view elements);
std::string xml_text(std::string_view name, std::string_view text);

}  // namespace drumlin::transfer
