#include "xml/shape.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "xml/tokens.h"

namespace drumlin {
namespace {

using namespace std::string_view_literals;
using Kind = XmlTokens::Kind;
using MaybeError = std::optional<XmlError>;

constexpr size_t kMaxDepth = 8;
constexpr size_t kMaxNameBytes = 256;

// `names`: as in XmlContent.
bool is_listed(std::string_view names, std::string_view name) {
  while (!names.empty()) {
    const auto [each, rest] = cut(names, ' ');
    if (each.ends_with('*') ? name.starts_with(cut(each, '*').first) : name == each) return true;
    names = rest;
  }
  return false;
}

XmlError not_allowed(std::string_view name, std::string_view parent, const XmlContent* content) {
  std::string allowed = "text";
  if (content != nullptr) allowed = trim(fmt::format("{} {}", content->once, content->repeated));
  return {
      fmt::format("The element {} is not allowed in {}, which takes: {}.", name, parent, allowed),
      std::string(name)};
}

// Builds the tree of a document, and stops at the first token that its shape does not allow.
class TreeReader {
 public:
  TreeReader(std::string_view document, const XmlShape& shape) : tokens_(document), shape_(shape) {}

  std::optional<XmlElement> read(XmlError& error) {
    for (auto token = tokens_.next(); token.kind != Kind::kFinished; token = tokens_.next()) {
      if (MaybeError failed = take(token)) {
        error = std::move(*failed);
        return std::nullopt;
      }
    }
    if (!root_) error = {fmt::format("The body has no complete element {}.", shape_.root())};
    return std::move(root_);
  }

 private:
  struct Open {
    std::string_view tag;
    XmlElement element = {};
    const XmlContent* content = nullptr;  // null: it holds text
    bool skipped = false;
  };

  XmlError malformed_here(std::string_view why) const {
    return {fmt::format("{}, at byte {}.", why, tokens_.position())};
  }

  MaybeError take(const XmlTokens::Token& token) {
    if (token.kind == Kind::kMalformed) return malformed_here(token.text);
    if (token.kind == Kind::kStart) return start(token.text);
    return token.kind == Kind::kEnd ? end(token.text) : add_text(token);
  }

  static bool skips(const Open& parent, std::string_view name) {
    const XmlContent* const content = parent.content;
    return parent.skipped ||
           (content != nullptr && content->skips_others && !is_listed(content->once, name) &&
            !is_listed(content->repeated, name));
  }

  static MaybeError check_child(const Open& parent, std::string_view name) {
    const XmlContent* const content = parent.content;
    const XmlElement& element = parent.element;
    if (content == nullptr) return not_allowed(name, element.name, content);
    if (!is_listed(content->repeated, name)) {
      if (!is_listed(content->once, name)) return not_allowed(name, element.name, content);
      if (std::ranges::count(element.children, name, &XmlElement::name) > 0) {
        return XmlError{fmt::format("{} may have only one {}.", element.name, name)};
      }
    }
    if (element.children.size() < content->max_children) return std::nullopt;
    // max_children has room for the single elements, which the limit of a list does not count.
    const bool has_singles = !content->repeated.empty() && !content->once.empty();
    const size_t singles = has_singles ? split(content->once, ' ').size() : 0;
    return XmlError{fmt::format("{} has too many elements {}: the limit is {}.", element.name, name,
                                content->max_children - singles)};
  }

  MaybeError start(std::string_view tag) {
    if (tag.size() > kMaxNameBytes) return malformed_here("A name is too long");
    if (open_.size() == kMaxDepth) return malformed_here("Elements are nested too deeply");
    if (++elements_ > shape_.max_elements) {
      return malformed_here(fmt::format("There are more than {} elements", shape_.max_elements));
    }
    const std::string_view name = xml_local_name(tag);
    const bool skipped = !open_.empty() && skips(open_.back(), name);
    if (!open_.empty()) {
      if (MaybeError failed = skipped ? std::nullopt : check_child(open_.back(), name))
        return failed;
    } else if (root_ || name != shape_.root()) {
      return malformed_here(
          fmt::format("The body must be one element {}, but has {}", shape_.root(), name));
    }
    const auto content = std::ranges::find(shape_.contents, name, &XmlContent::element);
    open_.push_back({tag,
                     {std::string(name), {}, {}},
                     content == shape_.contents.end() ? nullptr : &*content,
                     skipped});
    return std::nullopt;
  }

  MaybeError end(std::string_view tag) {
    if (open_.empty() || open_.back().tag != tag) {
      return malformed_here("An end tag does not match its start tag");
    }
    Open done = std::move(open_.back());
    open_.pop_back();
    if (done.skipped) return std::nullopt;
    done.element.children.shrink_to_fit();
    if (open_.empty()) {
      root_ = std::move(done.element);
    } else {
      open_.back().element.children.push_back(std::move(done.element));
    }
    return std::nullopt;
  }

  MaybeError add_text(const XmlTokens::Token& token) {
    const auto only = [&](std::string_view characters) {
      return token.text.find_first_not_of(characters) == std::string_view::npos;
    };
    if (open_.empty()) {
      // Some clients in C send the NUL at the end of their string.
      return only(" \t\r\n\0"sv) ? MaybeError() : malformed_here("Text is outside of all elements");
    }
    Open& open = open_.back();
    if (open.skipped) return std::nullopt;
    if (open.content != nullptr) {
      if (only(kXmlSpace)) return std::nullopt;
      return malformed_here(open.element.name + " takes elements, but has text");
    }
    if (open.element.text.size() + token.text.size() > shape_.max_text_bytes) {
      return malformed_here(fmt::format("The text of {} has more than {} bytes", open.element.name,
                                        shape_.max_text_bytes));
    }
    if (append_xml_text(token, open.element.text)) return std::nullopt;
    return malformed_here(open.element.name + " has a NUL or a reference to no character");
  }

  XmlTokens tokens_;
  const XmlShape& shape_;
  std::vector<Open> open_;
  size_t elements_ = 0;
  std::optional<XmlElement> root_;  // once it has ended
};

}  // namespace

std::optional<XmlElement> read_shaped_xml(std::string_view document, const XmlShape& shape,
                                          XmlError& error) {
  const std::optional<std::string> converted = xml_in_utf8(document);
  return TreeReader(converted ? *converted : document, shape).read(error);
}

}  // namespace drumlin
