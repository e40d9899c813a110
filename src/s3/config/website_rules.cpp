#include "s3/config/website_rules.h"

#include <algorithm>
#include <utility>

#include "base/search.h"
#include "base/text/ascii.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxRoutes = 50;

Error wrong_website(std::string message) {
  return {ErrorCode::kInvalidRequest, std::move(message)};
}

std::optional<int> status_in(std::string_view text) {
  const auto status = parse_unsigned(text);
  if (!status || text.size() != 3) return std::nullopt;
  return static_cast<int>(*status);
}

// Whether `text` is a valid host for a URL, with an optional port.
bool is_host(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return is_alphanumeric(c) || std::string_view(".-_:[]").find(c) != std::string_view::npos;
  });
}

Check read_condition(const XmlElement& element, RoutingRule& rule) {
  if (element.children.empty()) {
    return wrong_website(
        "Condition cannot be empty. To redirect all requests without a condition, the condition "
        "element shouldn't be present.");
  }
  for (const XmlElement& part : element.children) {
    if (part.name == "KeyPrefixEquals") {
      rule.prefix = part.text;
    } else if (part.name == "HttpErrorCodeReturnedEquals") {
      rule.error = status_in(part.text);
      if (!rule.error || *rule.error < 400 || *rule.error > 599) {
        return wrong_website("The provided HTTP error code (" + part.text +
                             ") is not valid. Valid codes are 4XX or 5XX.");
      }
    } else {
      return ErrorCode::kMalformedXml;
    }
  }
  return good();
}

Check read_redirect(const XmlElement& element, RoutingRule& rule) {
  if (element.children.empty()) return ErrorCode::kMalformedXml;
  for (const XmlElement& part : element.children) {
    if (part.name == "HostName") {
      if (!is_host(part.text)) return ErrorCode::kMalformedXml;
      rule.host = part.text;
    } else if (part.name == "Protocol") {
      rule.protocol = part.text;
      if (part.text != "http" && part.text != "https") {
        return wrong_website(
            "Invalid protocol, protocol can be http or https. If not defined the protocol will be "
            "selected automatically.");
      }
    } else if (part.name == "HttpRedirectCode") {
      const auto status = status_in(part.text);
      if (!status || *status <= 300 || *status > 399) {
        return wrong_website("The provided HTTP redirect code (" + part.text +
                             ") is not valid. Valid codes are 3XX except 300.");
      }
      rule.status = *status;
      rule.status_is_set = true;
    } else if (part.name == "ReplaceKeyPrefixWith") {
      rule.new_prefix = part.text;
    } else if (part.name == "ReplaceKeyWith") {
      rule.new_key = part.text;
    } else {
      return ErrorCode::kMalformedXml;
    }
  }
  if (!rule.new_prefix || !rule.new_key) return good();
  return wrong_website("You can only define ReplaceKeyPrefix or ReplaceKey but not both.");
}

void show_redirect(const XmlNode& node, const RoutingRule& rule) {
  if (!rule.protocol.empty()) node.text("Protocol", rule.protocol);
  if (!rule.host.empty()) node.text("HostName", rule.host);
  if (rule.new_prefix) node.text("ReplaceKeyPrefixWith", *rule.new_prefix);
  if (rule.new_key) node.text("ReplaceKeyWith", *rule.new_key);
  if (rule.status_is_set) node.number("HttpRedirectCode", static_cast<uint64_t>(rule.status));
}

// Encodes configured text, which may contain URL syntax: "#!/" is common.
std::string as_address_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool plain =
        c > ' ' && c < '\x7f' && std::string_view("\"<>\\^`{|}").find(c) == std::string_view::npos;
    out += plain ? std::string(1, c) : percent_encode(std::string_view(&c, 1), false);
  }
  return out;
}

}  // namespace

Check WebsiteRules::read_index(const XmlElement& element) {
  if (element.children.size() != 1 || element.children[0].name != "Suffix") {
    return ErrorCode::kMalformedXml;
  }
  index_ = element.children[0].text;
  if (!index_.empty() && index_.find('/') == std::string::npos) return good();
  return invalid_argument("The IndexDocument Suffix is not well formed", "IndexDocument", index_);
}

Check WebsiteRules::read_routes(const XmlElement& element) {
  if (element.children.empty()) return ErrorCode::kMalformedXml;
  if (element.children.size() > kMaxRoutes) {
    return wrong_website("The number of routing rules must not exceed allowed limit of 50 rules.");
  }
  for (const XmlElement& item : element.children) {
    if (item.name != "RoutingRule") return ErrorCode::kMalformedXml;
    RoutingRule& rule = routes_.emplace_back();
    bool leads = false;
    for (const XmlElement& part : item.children) {
      if (part.name == "Condition") {
        DRUMLIN_S3_TRY(read_condition(part, rule));
      } else if (part.name == "Redirect") {
        DRUMLIN_S3_TRY(read_redirect(part, rule));
        leads = true;
      } else {
        return ErrorCode::kMalformedXml;
      }
    }
    if (!leads) return ErrorCode::kMalformedXml;
  }
  return good();
}

Outcome<WebsiteRules> WebsiteRules::parse(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "WebsiteConfiguration"));
  WebsiteRules out;
  for (const XmlElement& element : root.children) {
    if (element.name == "RedirectAllRequestsTo") {
      DRUMLIN_S3_TRY(read_redirect(element, out.all_));
      const RoutingRule& all = out.all_;
      if (all.host.empty() || all.new_key || all.new_prefix || all.status_is_set) {
        return ErrorCode::kMalformedXml;
      }
      if (root.children.size() == 1) return out;
      return invalid_argument(
          "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.",
          "RedirectAllRequestsTo", "not null");
    }
    if (element.name == "IndexDocument") {
      DRUMLIN_S3_TRY(out.read_index(element));
    } else if (element.name == "ErrorDocument") {
      if (element.children.size() != 1 || element.children[0].name != "Key" ||
          element.children[0].text.empty()) {
        return ErrorCode::kMalformedXml;
      }
      out.error_key_ = element.children[0].text;
    } else if (element.name == "RoutingRules") {
      DRUMLIN_S3_TRY(out.read_routes(element));
    } else {
      return ErrorCode::kMalformedXml;
    }
  }
  if (!out.index_.empty()) return out;
  return invalid_argument(
      "A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty",
      "IndexDocument", "null");
}

std::string WebsiteRules::to_document() const {
  XmlDocument document("WebsiteConfiguration", kNamespace);
  const XmlNode root = document.root();
  if (!all_.host.empty()) {
    const XmlNode all = root.child("RedirectAllRequestsTo");
    all.text("HostName", all_.host);
    if (!all_.protocol.empty()) all.text("Protocol", all_.protocol);
    return document.to_string();
  }
  root.child("IndexDocument").text("Suffix", index_);
  if (!error_key_.empty()) root.child("ErrorDocument").text("Key", error_key_);
  if (routes_.empty()) return document.to_string();
  const XmlNode routes = root.child("RoutingRules");
  for (const RoutingRule& rule : routes_) {
    const XmlNode node = routes.child("RoutingRule");
    if (rule.prefix || rule.error) {
      const XmlNode condition = node.child("Condition");
      if (rule.prefix) condition.text("KeyPrefixEquals", *rule.prefix);
      if (rule.error) {
        condition.number("HttpErrorCodeReturnedEquals", static_cast<uint64_t>(*rule.error));
      }
    }
    show_redirect(node.child("Redirect"), rule);
  }
  return document.to_string();
}

const RoutingRule* WebsiteRules::route(std::string_view key, std::optional<int> error) const {
  return find_or_null(routes_, [&](const RoutingRule& rule) {
    return rule.error == error && key.starts_with(rule.prefix.value_or(""));
  });
}

std::string path_of_key(std::string_view key) {
  // A browser takes two slashes for the beginning of a host.
  std::string out = "/";
  if (key.starts_with('/')) {
    out += "%2F";
    key.remove_prefix(1);
  }
  return out + percent_encode(key);
}

std::string redirect_address(const RoutingRule& rule, std::string_view key, std::string_view host,
                             std::string_view protocol) {
  std::string path;
  if (rule.new_key || rule.new_prefix) {
    std::string_view replaced = rule.new_key ? *rule.new_key : *rule.new_prefix;
    while (replaced.starts_with('/'))
      replaced.remove_prefix(1);
    path = "/" + as_address_text(replaced);
    const std::string_view rest =
        rule.new_key ? std::string_view() : key.substr(rule.prefix.value_or("").size());
    // Without a new prefix the rest begins the path.
    path = replaced.empty() ? path_of_key(rest) : path + percent_encode(rest);
  } else {
    path = path_of_key(key);
  }
  if (rule.host.empty() && rule.protocol.empty()) return path;
  return std::string(rule.protocol.empty() ? protocol : rule.protocol)
      .append("://")
      .append(rule.host.empty() ? host : rule.host)
      .append(path);
}

}  // namespace drumlin::s3
