// XmlDocument writes the same bytes as pugixml, and read_xml() never turns a key into another.
#include "s3/xml.h"

#include <gtest/gtest.h>

#include <pugixml.hpp>
#include <sstream>

#include "tests/support/property.h"

namespace drumlin::s3 {
namespace {

constexpr std::string_view kDeclaration = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";

// pugixml leaves carriage returns in texts as they are, and a reader would turn them into line feeds.
std::string written(const pugi::xml_document& document) {
  std::ostringstream raw;
  document.save(raw, "", pugi::format_raw | pugi::format_no_declaration, pugi::encoding_utf8);
  std::string out(kDeclaration);
  for (const char c : raw.str())
    out += c == '\r' ? std::string("&#13;") : std::string(1, c);
  return out;
}

void add_text(pugi::xml_node node, const std::string& text) {
  node.append_child(pugi::node_pcdata).set_value(text.c_str());
}

TEST(XmlDocument, EveryByteIsEscapedAsByPugixml) {
  for (int byte = 0; byte < 256; ++byte) {
    const std::string text = {'a', static_cast<char>(byte), 'z'};
    const XmlDocument ours("Root");
    ours.root().text("Text", text);
    ours.root().attribute("name", text);
    pugi::xml_document theirs;
    pugi::xml_node root = theirs.append_child("Root");
    add_text(root.append_child("Text"), text);
    root.append_attribute("name").set_value(text.c_str());
    EXPECT_EQ(ours.to_string(), written(theirs)) << "byte " << byte;
  }
}

TEST(XmlDocument, ItemsAndQuotedTextsAreWrittenAsChildrenAndTexts) {
  const XmlDocument fast("Root");
  const XmlDocument plain("Root");
  for (const std::string tag : {"", "0a1b", "<&>"}) {
    fast.root().item("Item", [&](const XmlNode& node) {
      node.quoted("ETag", tag);
      node.child("Owner").text("ID", "1");
      node.number("Size", 7);
    });
    const XmlNode node = plain.root().child("Item");
    node.text("ETag", '"' + tag + '"');
    node.child("Owner").text("ID", "1");
    node.text("Size", "7");
  }
  EXPECT_EQ(fast.to_string(), plain.to_string());
}

TEST(XmlDocument, ElementsCanBeAddedToInAnyOrder) {
  drumlin::test::hold([] {
    const XmlDocument ours("Root");
    pugi::xml_document theirs;
    std::vector<std::pair<XmlNode, pugi::xml_node>> nodes = {
        {ours.root(), theirs.append_child("Root")}};
    for (int step = *rc::gen::inRange(0, 40); step > 0; --step) {
      auto [our, their] = nodes[*rc::gen::inRange<size_t>(0, nodes.size())];
      const std::string name = "e" + std::to_string(step);
      const std::string text = *rc::gen::arbitrary<std::string>();
      switch (*rc::gen::element(0, 1, 2, 3)) {
        case 0:
          nodes.emplace_back(our.child(name), their.append_child(name.c_str()));
          break;
        case 1:
          our.text(name, text);
          add_text(their.append_child(name.c_str()), text);
          break;
        case 2:
          our.set_text(text);
          add_text(their, text);
          break;
        default:
          our.attribute(name, text);
          their.append_attribute(name.c_str()).set_value(text.c_str());
      }
    }
    RC_ASSERT(ours.to_string() == written(theirs));
  });
}

std::optional<std::string> key_in(const std::string& content) {
  const auto root = read_xml("<Object>\n <Key>" + content + "</Key>\n</Object>", "Object", 8);
  if (!root) return std::nullopt;
  EXPECT_EQ(root->text, "");
  return root->children.at(0).text;
}

TEST(ReadXml, KeepsWhiteSpaceBesideSectionsAndComments) {
  EXPECT_EQ(key_in("<![CDATA[a]]> <![CDATA[b]]>"), "a b");
  EXPECT_EQ(key_in(" <![CDATA[a]]> "), " a ");
  EXPECT_EQ(key_in(" <!--c-->"), " ");
}

TEST(ReadXml, RefusesReferencesToNoCharacter) {
  for (const char* content : {"a&#0;b", "a&#x00;", "a&#x100000062;", "&#1114112;", "&#4294967394;"})
    EXPECT_EQ(key_in(content), std::nullopt) << content;
  EXPECT_EQ(key_in("&#97;&#x1F9CA;&#01;#"), "a\U0001f9ca\x01#");
  EXPECT_EQ(key_in("&amp;#0;<![CDATA[&#0;]]>"), "&#0;&#0;");
}

}  // namespace
}  // namespace drumlin::s3
