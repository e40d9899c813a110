#include "s3/xml.h"

#include <pugixml.hpp>

#include <algorithm>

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

}  // namespace

std::optional<XmlElement> read_xml(std::string_view body, std::string_view root,
                                   size_t max_elements) {
  // Each element has one "<" or two: what has far too many is not parsed at all.
  const auto tags = std::count(body.begin(), body.end(), '<');
  if (static_cast<size_t>(tags) > 2 * max_elements + 2) return std::nullopt;
  pugi::xml_document document;
  // White space can be a key, or its ends. No DOCTYPE is kept, as below.
  const pugi::xml_parse_result result = document.load_buffer(
      body.data(), body.size(), pugi::parse_default | pugi::parse_ws_pcdata_single);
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
