#include "s3/xml.h"

#include <pugixml.hpp>

#include <algorithm>
#include <charconv>

namespace drumlin::s3 {
namespace {

// "Name" of "ns:Name".
std::string_view local_name(const char* name) {
  const std::string_view text(name);
  const size_t colon = text.find(':');
  return colon == std::string_view::npos ? text : text.substr(colon + 1);
}

XmlElement element_of(const pugi::xml_node& node) {
  XmlElement out;
  out.name = local_name(node.name());
  for (const pugi::xml_node child : node.children()) {
    if (child.type() == pugi::node_element) out.children.push_back(element_of(child));
    if (child.type() == pugi::node_pcdata || child.type() == pugi::node_cdata) {
      out.text += child.value();
    }
  }
  const bool indentation = out.text.find_first_not_of(" \t\r\n") == std::string::npos;
  if (indentation && !out.children.empty()) out.text.clear();
  return out;
}

// element_of() recurses.
bool deeper_than(const pugi::xml_node& node, int levels) {
  if (levels == 0) return true;
  for (const pugi::xml_node child : node.children()) {
    if (deeper_than(child, levels - 1)) return true;
  }
  return false;
}

size_t count_elements(const pugi::xml_node& node) {
  size_t out = 1;
  for (const pugi::xml_node child : node.children()) {
    if (child.type() == pugi::node_element) out += count_elements(child);
  }
  return out;
}

constexpr int kMaxDepth = 8;

// pugixml cuts a text at "&#0;", and keeps only the lower bits of a large number: a key would
// become another key. `text` has its references as they were written.
bool has_false_reference(std::string_view text) {
  constexpr uint32_t kLastCharacter = 0x10ffff;
  for (size_t at = text.find("&#"); at != std::string_view::npos; at = text.find("&#", at + 1)) {
    const bool hex = text.substr(at + 2).starts_with('x');
    uint32_t number = 0;
    const auto read = std::from_chars(text.data() + at + (hex ? 3 : 2), text.data() + text.size(),
                                      number, hex ? 16 : 10);
    if (read.ec == std::errc::invalid_argument) continue;  // no reference: it stays as it is
    if (read.ec != std::errc() || number == 0 || number > kLastCharacter) return true;
  }
  return false;
}

bool has_false_references(std::string_view body) {
  if (body.find('#') == std::string_view::npos) return false;
  pugi::xml_document document;
  document.load_buffer(body.data(), body.size(), pugi::parse_default & ~pugi::parse_escapes);
  return !document
              .find_node([](const pugi::xml_node& node) {
                return node.type() == pugi::node_pcdata && has_false_reference(node.value());
              })
              .empty();
}

}  // namespace

std::optional<XmlElement> read_xml(std::string_view body, std::string_view root,
                                   size_t max_elements) {
  // Each element has one "<" or two: what has far too many is not parsed at all.
  const auto tags = std::count(body.begin(), body.end(), '<');
  if (static_cast<size_t>(tags) > 2 * max_elements + 2) return std::nullopt;
  if (has_false_references(body)) return std::nullopt;
  pugi::xml_document document;
  // White space can be a key, or its ends. No DOCTYPE is kept, as below.
  const pugi::xml_parse_result result =
      document.load_buffer(body.data(), body.size(), pugi::parse_default | pugi::parse_ws_pcdata);
  const pugi::xml_node top = document.document_element();
  if (!result || local_name(top.name()) != root || deeper_than(top, kMaxDepth) ||
      count_elements(top) > max_elements) {
    return std::nullopt;
  }
  return element_of(top);
}

std::optional<std::string> read_xml_child(std::string_view body, std::string_view root,
                                          std::string_view child) {
  pugi::xml_document document;
  // No DOCTYPE is kept and no entity but the five of XML is ever expanded.
  const pugi::xml_parse_result result =
      document.load_buffer(body.data(), body.size(), pugi::parse_default | pugi::parse_trim_pcdata);
  const pugi::xml_node top = document.document_element();
  if (!result || local_name(top.name()) != root) return std::nullopt;
  for (const pugi::xml_node node : top.children()) {
    if (local_name(node.name()) == child) return std::string(node.child_value());
  }
  return std::string();
}

}  // namespace drumlin::s3
