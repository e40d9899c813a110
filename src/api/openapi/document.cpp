#include "api/openapi/document.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <utility>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "schema/schema.h"
#include "store/request_digest.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

// The file with what routes get because of their traits.
constexpr std::string_view kCommonFile = "common";

// Empty if `parent` has no such member.
json::object member_object(const json::object& parent, std::string_view name) {
  const json::value* const found = parent.if_contains(name);
  return found == nullptr ? json::object() : found->as_object();
}

json::object component_reference(std::string_view kind, std::string_view name) {
  return {{"$ref", fmt::format("#/components/{}/{}", kind, name)}};
}

// Whether `path`, whose wildcards are named as in "/v1/kv/{namespace}", spells the route's pattern.
bool spells_pattern(std::string_view path, const Route& route) {
  const std::vector<std::string_view> wanted = split(cut(route.paths, ' ').first, '/');
  const std::vector<std::string_view> given = split(path, '/');
  if (wanted.back() == "**" ? given.size() < wanted.size() : given.size() != wanted.size())
    return false;
  for (size_t i = 0; i < given.size(); ++i) {
    const std::string_view segment = wanted[std::min(i, wanted.size() - 1)];
    const bool wildcard = segment.starts_with('*') || segment.starts_with('{');
    if (wildcard ? !given[i].starts_with('{') : given[i] != segment) return false;
  }
  return true;
}

bool serves_method(const Route& route, std::string_view method) {
  return route.methods == "*" || std::ranges::count(words_in(route.methods), method) > 0;
}

// Empty if no single action of policies decides who may call the route.
std::string permission_sentence(const Route& route) {
  const Permission& may = route.permission;
  if (route.is(Route::kPublic | Route::kAnyUser) || !auth::Action::named(may.action.name()))
    return {};
  if (may.on_bucket == may.action) return fmt::format("Permission: `{}`.", may.action.name());
  return fmt::format("Permission: `{}`, or for a bucket `{}`.", may.action.name(),
                     may.on_bucket.name());
}

// The names of the headers in common.json that the route obeys.
std::vector<std::string_view> request_headers_of(const Route& route, bool writes) {
  std::vector<std::string_view> out;
  if (route.is(Route::kConditional)) {
    out = {"If-Match", "If-None-Match", "If-Unmodified-Since",
           writes ? "X-Drumlin-If-Created" : "If-Modified-Since"};
  }
  if (route.is(Route::kKeepsAnswer | Route::kBindsId)) out.push_back(store::kRequestIdHeader);
  if (route.is(Route::kStream)) out.emplace_back("Last-Event-ID");
  return out;
}

// The statuses in common.json that the route can answer with.
std::vector<std::string_view> common_statuses_of(const Route& route, bool writes) {
  if (route.is(Route::kS3)) return {"401"};  // its other errors are XML
  std::vector<std::string_view> out = {"400", "500", "503"};
  if (!route.is(Route::kPublic)) out.insert(out.end(), {"401", "403", "501"});
  if (writes) out.insert(out.end(), {"403", "507"});
  if (route.is(Route::kKeepsAnswer | Route::kBindsId)) out.emplace_back("409");
  if (route.is(Route::kConditional)) out.emplace_back("412");
  return out;
}

class DocumentBuilder {
 public:
  DocumentBuilder(std::span<const Route> routes, std::span<const DescriptionFile> files)
      : routes_(routes) {
    for (const DescriptionFile& file : files) {
      json::error_code error;
      json::value parsed = json::parse(file.text, error);
      if (parsed.is_object()) {
        files_[file.name] = std::move(parsed.get_object());
      } else {
        problems_.push_back(fmt::format("{}.json is no JSON object", file.name));
      }
    }
    common_ = files_[kCommonFile];
  }

  OpenApiDocument build() && {
    json::array tags;
    json::object schemas = schema::openapi_schemas();
    for (const auto& [name, file] : files_) {
      if (file.contains("operations")) {
        tags.push_back(json::object{{"name", name}, {"description", file.at("description")}});
        add_operations(name, file);
      }
      for (const auto& each : member_object(file, "schemas")) {
        if (!schemas.emplace(each.key(), each.value()).second)
          problems_.push_back(fmt::format("two schemas are named {}", each.key_c_str()));
      }
    }
    find_undescribed_routes();
    json::object out = member_object(common_, "document");
    out["tags"] = std::move(tags);
    out["paths"] = std::move(paths_);
    out["components"] = json::object{{"securitySchemes", member_object(common_, "securitySchemes")},
                                     {"parameters", header_components()},
                                     {"responses", error_components()},
                                     {"schemas", std::move(schemas)}};
    return {json::serialize(out) + "\n", std::move(problems_)};
  }

 private:
  // An operation of a file, and the route that serves it.
  struct Described {
    std::string_view title;  // "GET /v1/kv"
    const json::object& fields;
    const Route& route;
    bool writes;
  };

  void complain(const Described& operation, std::string_view what) {
    problems_.push_back(fmt::format("{}: {}", operation.title, what));
  }

  void add_operations(std::string_view tag, const json::object& file) {
    shared_parameters_ = member_object(file, "parameters");
    unused_parameters_ = shared_parameters_;
    for (const auto& each : file.at("operations").as_object()) {
      const std::string_view title = each.key();
      const std::string_view method = cut(title, ' ').first;
      const std::string_view path = cut(title, ' ').second;
      const auto route = std::ranges::find_if(routes_, [&](const Route& row) {
        return !row.is(Route::kFallback) && serves_method(row, method) && spells_pattern(path, row);
      });
      if (route == routes_.end()) {
        problems_.push_back(fmt::format("{}: there is no such route", title));
        continue;
      }
      described_.emplace_back(&*route, method);
      json::value& item = paths_[path];
      if (item.is_null()) item.emplace_object();
      item.get_object()[lower(method)] = operation_of(
          {title, each.value().as_object(), *route, method != "GET" && method != "HEAD"}, tag);
    }
    for (const auto& each : unused_parameters_)
      problems_.push_back(fmt::format("{}.json: no route takes {}", tag, each.key_c_str()));
  }

  json::object operation_of(const Described& operation, std::string_view tag) {
    const Route& route = operation.route;
    json::object out = operation.fields;
    if (!out.contains("operationId") || !out.contains("summary"))
      complain(operation, "it needs an operationId and a summary");
    out["tags"].emplace_array().emplace_back(tag);
    if (const std::string sentence = permission_sentence(route); !sentence.empty()) {
      json::value& text = out["description"];
      text = text.is_null() ? sentence : std::string(text.as_string()) + "\n\n" + sentence;
    }
    if (route.is(Route::kPublic)) out["security"].emplace_array();
    out["parameters"] = parameters_for(operation);
    const bool has_body = out.contains("requestBody");
    if (has_body) out["requestBody"] = expanded(out["requestBody"].as_object());
    if (!route.is(Route::kS3) && has_body != route.is(Route::kSmallBody | Route::kOwnBody))
      complain(operation, has_body ? "the route takes no body" : "its body has no description");
    out["responses"] = responses_for(operation);
    return out;
  }

  json::array parameters_for(const Described& operation) {
    json::array out;
    json::object own = member_object(operation.fields, "parameters");
    bool needs_query = false;
    const auto add = [&](std::string_view name, std::string_view place) {
      // The operation's own members replace those of its file.
      json::object parameter = member_object(shared_parameters_, name);
      for (const auto& each : member_object(own, name))
        parameter[each.key()] = each.value();
      own.erase(name);
      unused_parameters_.erase(name);
      if (!parameter.contains("description") || !parameter.contains("schema"))
        return complain(operation, fmt::format("the parameter {} has no description", name));
      parameter["name"] = name;
      parameter["in"] = place;
      needs_query = needs_query || (place == "query" && parameter.contains("required"));
      if (place == "path") parameter["required"] = true;
      if (operation.route.repeats(name)) {
        json::object list{{"type", "array"}, {"items", parameter["schema"]}};
        parameter["schema"] = std::move(list);
      }
      out.push_back(std::move(parameter));
    };
    for (const std::string_view segment : split(operation.title, '/')) {
      if (segment.starts_with('{')) add(segment.substr(1, segment.size() - 2), "path");
    }
    for (const std::string_view name : operation.route.parameter_names())
      add(name, "query");
    for (const auto& each : own)
      complain(operation, fmt::format("the route takes no parameter {}", each.key_c_str()));
    if (operation.route.is(Route::kNeedsQuery) && !needs_query)
      complain(operation, "a parameter must be required, or another route would answer");
    for (const std::string_view name : request_headers_of(operation.route, operation.writes))
      out.push_back(component_reference("parameters", name));
    return out;
  }

  json::object responses_for(const Described& operation) {
    const bool has_content = !operation.title.starts_with("HEAD");
    std::map<std::string, json::object> sorted;
    for (const std::string_view status : common_statuses_of(operation.route, operation.writes)) {
      const json::object& error = common_.at("errors").at(status).as_object();
      sorted[std::string(status)] =
          has_content ? component_reference("responses", error.at("name").as_string())
                      : json::object{{"description", error.at("description")}};
    }
    for (const auto& each : member_object(operation.fields, "responses")) {
      json::object response = each.value().is_string()
                                  ? json::object{{"description", each.value()}, {"json", "Problem"}}
                                  : each.value().as_object();
      if (!has_content) response.erase("json");
      sorted[std::string(each.key())] = expanded(std::move(response));
    }
    if (sorted.begin()->first >= "400") complain(operation, "it has no response but errors");
    json::object out;
    for (auto& [status, response] : sorted)
      out[status] = std::move(response);
    return out;
  }

  // Spells out the abbreviations of a request body or a response.
  json::object expanded(json::object message) const {
    if (const json::value* const schema = message.if_contains("json")) {
      json::object media{{"schema", component_reference("schemas", schema->as_string())}};
      message.erase("json");
      message["content"].emplace_object()["application/json"] = std::move(media);
    }
    if (json::value* const names = message.if_contains("headers")) {
      json::object headers;
      for (const json::value& name : names->as_array())
        headers[name.as_string()] = common_.at("responseHeaders").at(name.as_string());
      *names = std::move(headers);
    }
    return message;
  }

  json::object header_components() const {
    json::object out = member_object(common_, "requestHeaders");
    for (auto& each : out) {
      each.value().as_object()["name"] = each.key();
      each.value().as_object()["in"] = "header";
    }
    return out;
  }

  json::object error_components() const {
    json::object out;
    for (const auto& each : member_object(common_, "errors")) {
      json::object response = each.value().as_object();
      response.erase("name");
      response["json"] = "Problem";
      out[each.value().at("name").as_string()] = expanded(std::move(response));
    }
    return out;
  }

  // OpenAPI has one operation for each path and method. So a route that a kNeedsQuery route hides
  // counts as described if its function is, at another path.
  bool is_described(const Route& route, std::string_view method) const {
    const bool hidden = std::ranges::any_of(routes_, [&](const Route& other) {
      return &other < &route && other.paths == route.paths && serves_method(other, method);
    });
    return std::ranges::any_of(described_, [&](const auto& each) {
      const RouteFunction& function = each.first->function;
      const bool same_function =
          function.kv == route.function.kv && function.admin == route.function.admin;
      return (method == "*" || each.second == method) &&
             (each.first == &route || (hidden && same_function));
    });
  }

  void find_undescribed_routes() {
    for (const Route& route : routes_) {
      for (const std::string_view method : words_in(route.methods)) {
        // HEAD needs no operation of its own, which would only lengthen generated clients.
        if (route.is(Route::kFallback) || method == "HEAD" || is_described(route, method)) continue;
        problems_.push_back(
            fmt::format("{} {}: it has no description", method, cut(route.paths, ' ').first));
      }
    }
  }

  const std::span<const Route> routes_;
  std::map<std::string_view, json::object> files_;
  json::object common_;
  json::object shared_parameters_;  // of the current file
  json::object unused_parameters_;  // those that no operation has used so far
  json::object paths_;
  std::vector<std::pair<const Route*, std::string_view>> described_;  // with the method
  std::vector<std::string> problems_;
};

}  // namespace

OpenApiDocument make_openapi_document(std::span<const Route> routes,
                                      std::span<const DescriptionFile> files) {
  return DocumentBuilder(routes, files).build();
}

}  // namespace drumlin::api
