#include "node/health/node_view.h"

#include <boost/json.hpp>

namespace drumlin::node::health {
namespace {

// The conditions are sent as JSON.
void view_fields(auto& a, NodeView& v, std::string& conditions) {
  a(v.version, conditions, v.fetches_bodies, v.refuses_entries, v.led, v.coding_shards,
    v.unreadable_without, v.details, v.short_for_bodies, v.stopping);
  if (a.more()) a(v.held);
  if (!a.more(v.client_tls != NodeView::Tls::kUnknown)) return;
  a(v.client_tls, v.peer_tls, v.lists_unusable, v.unusable);
  if (a.more(v.files != NodeView::Files::kSound)) a(v.files);
}

}  // namespace

void fields(Encoder& a, NodeView& view) {
  std::string conditions = boost::json::serialize(to_json(to_schema(view.conditions)));
  view_fields(a, view, conditions);
}

void fields(Decoder& a, NodeView& view) {
  std::string text;
  view_fields(a, view, text);
  auto conditions = conditions_from_json(schema::parse_or_null(text));
  if (!conditions.ok()) return a.fail();
  view.conditions = std::move(*conditions);
}

}  // namespace drumlin::node::health
