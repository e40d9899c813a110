#include "transfer/xml.h"

#include <fmt/format.h>

#include <map>
#include <pugixml.hpp>

namespace drumlin::transfer {
namespace {

constexpr int kMaxXmlDepth = 16;

bool convert(const pugi::xml_node& node, int depth, Xml& out) {
  if (depth > kMaxXmlDepth) return false;
  out.name = node.name();
  for (const pugi::xml_node& child : node.children()) {
    if (child.type() != pugi::node_element) {
      out.text += child.value();
    } else if (!convert(child, depth + 1, out.children.emplace_back())) {
      return false;
    }
  }
  if (!out.children.empty()) out.text.clear();
  return true;
}

}  // namespace

std::string Xml::get(std::string_view child) const {
  for (const Xml& element : children) {
    if (element.name == child) return element.text;
  }
  return {};
}

std::vector<Xml> Xml::items(std::string_view child) const {
  for (const Xml& element : children) {
    if (element.name == child) return element.children;
  }
  return {};
}

std::string Xml::canonical() const {
  if (text.find_first_not_of(" \t\r\n") != std::string::npos) return xml_text(name, text);
  std::map<std::string, std::string> by_name;
  for (const Xml& child : children)
    by_name[child.name] += child.canonical();
  std::string all;
  for (const auto& group : by_name)
    all += group.second;
  return all.empty() ? all : xml_element(name, all);
}

Result<Xml> parse_xml(std::string_view document, std::string_view root) {
  pugi::xml_document parsed;
  Xml out;
  if (!parsed.load_buffer(document.data(), document.size(),
                          pugi::parse_default | pugi::parse_ws_pcdata_single,
                          pugi::encoding_utf8) ||
      !convert(parsed.document_element(), 0, out) || (!root.empty() && out.name != root)) {
    return Status(Code::kCorrupt,
                  fmt::format("the answer is not an S3 {}: check that the endpoint is the S3 port",
                              root.empty() ? "document" : root));
  }
  return out;
}

std::string xml_element(std::string_view name, std::string_view elements) {
  return fmt::format("<{0}>{1}</{0}>", name, elements);
}

std::string xml_text(std::string_view name, std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '&' || c == '<' || c == '>' || c == '\r') {
      escaped += fmt::format("&#{};", static_cast<int>(c));
    } else {
      escaped += c;
    }
  }
  return xml_element(name, escaped);
}

}  // namespace drumlin::transfer
