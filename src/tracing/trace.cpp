#include "tracing/trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "base/text/text.h"
#include "base/text/utf8.h"
#include "schema/schema.h"

namespace drumlin::tracing {
namespace {

namespace json = boost::json;

// Of opentelemetry/proto/trace/v1/trace.proto.
constexpr int kKindInternal = 1;
constexpr int kKindServer = 2;
constexpr int kStatusError = 2;

std::optional<uint64_t> parse_lower_hex(std::string_view text) {
  const bool is_lower = text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  return is_lower ? parse_unsigned(text, 16) : std::nullopt;
}

// A collector refuses a whole batch for one string that is not UTF-8.
std::string as_text(std::string_view bytes) {
  if (valid_utf8(bytes)) return std::string(bytes);
  std::string out;
  for (const char each : bytes) {
    const auto byte = static_cast<unsigned char>(each);
    out += byte < 0x80 ? std::string(1, each) : fmt::format("%{:02X}", byte);
  }
  return out;
}

std::string trace_id_of(const Trace& trace) {
  return fmt::format("{:016x}{:016x}", trace.parent.trace_high, trace.parent.trace_low);
}

std::string span_id_text(uint64_t id) {
  return fmt::format("{:016x}", id);
}

json::object text_attribute(std::string_view key, std::string_view text) {
  return {{"key", key}, {"value", json::object{{"stringValue", as_text(text)}}}};
}

// 64-bit numbers are strings in this encoding.
json::object number_attribute(std::string_view key, uint64_t number) {
  return {{"key", key}, {"value", json::object{{"intValue", std::to_string(number)}}}};
}

json::array request_attributes(const Trace& trace) {
  json::array out;
  out.push_back(text_attribute("http.request.method", trace.method));
  if (trace.status != 0) {
    out.push_back(
        number_attribute("http.response.status_code", static_cast<uint64_t>(trace.status)));
  }
  for (const auto& [key, text] : trace.content.summary.texts) {
    if (!text.empty()) out.push_back(text_attribute(key, text));
  }
  if (trace.content.dropped != 0)
    out.push_back(number_attribute("drumlin.dropped_spans", trace.content.dropped));
  return out;
}

json::object otlp_span(const Trace& trace, size_t index) {
  const SpanRecord& span = trace.content.spans[index];
  const bool root = index == 0;
  const auto time = [&](Instant at) {
    return std::to_string(unix_nanos(trace.began + (at - trace.content.spans.front().begin)));
  };
  json::array attributes = root ? request_attributes(trace) : json::array();
  for (const auto& [key, number] : span.numbers)
    attributes.push_back(number_attribute(key, number));
  json::object out{{"traceId", trace_id_of(trace)},
                   {"spanId", span_id_text(trace.first_span + index)},
                   {"name", as_text(root ? trace.content.summary.name : span.name)},
                   {"kind", root ? kKindServer : kKindInternal},
                   {"startTimeUnixNano", time(span.begin)},
                   {"endTimeUnixNano", time(span.end)}};
  out["attributes"] = std::move(attributes);
  const uint64_t parent = root ? trace.parent.span : trace.first_span + span.parent;
  if (parent != 0) out["parentSpanId"] = span_id_text(parent);
  if (root ? trace.status >= 500 : !span.error.empty())
    out["status"] = json::object{{"code", kStatusError}, {"message", as_text(span.error)}};
  return out;
}

json::array list_with(json::object item) {
  json::array out;
  out.push_back(std::move(item));
  return out;
}

}  // namespace

// version-trace-parent-flags. A later version may add fields after another dash.
std::optional<TraceParent> parse_traceparent(std::string_view text) {
  constexpr size_t kLength = 55;
  constexpr uint64_t kInvalidVersion = 0xff;
  if (text.size() < kLength || text[2] != '-' || text[35] != '-' || text[52] != '-')
    return std::nullopt;
  const auto version = parse_lower_hex(text.substr(0, 2));
  const auto high = parse_lower_hex(text.substr(3, 16));
  const auto low = parse_lower_hex(text.substr(19, 16));
  const auto span = parse_lower_hex(text.substr(36, 16));
  const auto flags = parse_lower_hex(text.substr(53, 2));
  if (!version || !high || !low || !span || !flags) return std::nullopt;
  if (*version == kInvalidVersion || (*high | *low) == 0 || *span == 0) return std::nullopt;
  if (text.size() > kLength && (*version == 0 || text[kLength] != '-')) return std::nullopt;
  return TraceParent{*high, *low, *span, (*flags & 1U) != 0};
}

std::string encode_otlp(const Resource& resource, std::span<const TracePtr> traces) {
  json::array spans;
  for (const TracePtr& trace : traces) {
    for (size_t i = 0; i < trace->content.spans.size(); ++i)
      spans.push_back(otlp_span(*trace, i));
  }
  json::object scope;
  scope["scope"].emplace_object()["name"] = "drumlin";
  scope["spans"] = std::move(spans);
  json::object of_node;
  of_node["resource"].emplace_object()["attributes"] =
      json::array{text_attribute("service.name", "drumlin"),
                  text_attribute("service.version", resource.version),
                  text_attribute("service.instance.id", std::to_string(resource.node))};
  of_node["scopeSpans"] = list_with(std::move(scope));
  json::object out;
  out["resourceSpans"] = list_with(std::move(of_node));
  return json::serialize(out);
}

std::string encode_steps(uint64_t node, const Trace& trace) {
  const std::vector<SpanRecord>& spans = trace.content.spans;
  schema::SlowRequest out{.node = node,
                          .time_ms = to_ms(trace.began.time_since_epoch()),
                          .duration_us = to_us(trace.took()),
                          .name = as_text(trace.content.summary.name),
                          .status = static_cast<size_t>(trace.status),
                          .trace_id = trace_id_of(trace),
                          .dropped_steps = trace.content.dropped};
  std::vector<uint32_t> depths(spans.size());
  std::vector<std::vector<uint32_t>> children(spans.size());
  for (auto i = static_cast<uint32_t>(spans.size()); --i > 0;)
    children[spans[i].parent].push_back(i);
  // Depth first, so that each step is followed by its own.
  for (std::vector<uint32_t> open = children.front(); !open.empty();) {
    const uint32_t index = open.back();
    open.pop_back();
    open.insert(open.end(), children[index].begin(), children[index].end());
    const SpanRecord& span = spans[index];
    depths[index] = depths[span.parent] + 1;
    schema::RequestStep& step = out.steps.emplace_back(
        schema::RequestStep{std::string(span.name), depths[index],
                            to_us(span.begin - spans.front().begin), to_us(span.end - span.begin)});
    for (const auto& [key, number] : span.numbers) {
      if (key == "drumlin.shard") step.shard = number;
      if (key == "drumlin.node") step.node = number;
    }
    step.error = as_text(span.error);
  }
  json::object& attributes = out.attributes.emplace_object();
  for (const auto& [key, text] : trace.content.summary.texts) {
    if (!text.empty()) attributes[key] = as_text(text);
  }
  return json::serialize(to_json(out));
}

}  // namespace drumlin::tracing
