#include "node/health/bundle.h"

#include <algorithm>
#include <boost/json.hpp>
#include <concepts>

#include "base/text/text.h"
#include "node/config/setting_table.h"

namespace drumlin::node::health {
namespace {

constexpr std::string_view kHidden = "(secret)";
// Shorter words of a secret setting, such as a webhook's name, would match unrelated text.
constexpr size_t kMinSecretBytes = 8;

struct SettingAsJson {
  template <std::unsigned_integral T>
  boost::json::value operator()(T* field) const {
    return boost::json::value(*field);
  }
  boost::json::value operator()(std::string* field) const {
    return boost::json::value(observe::json_safe(*field));
  }
  boost::json::value operator()(Duration* field) const { return to_ms(*field); }
  boost::json::value operator()(NodeId* field) const { return field->value(); }
  boost::json::value operator()(std::vector<std::string>* field) const {
    boost::json::array out;
    for (const std::string& item : *field)
      out.emplace_back(observe::json_safe(item));
    return out;
  }
  boost::json::value operator()(std::vector<Member>* field) const {
    boost::json::array out;
    for (const Member& member : *field)
      out.emplace_back(member.id.to_string() + " " + member.peer.to_string());
    return out;
  }
};

// The value itself, and of one like "NAME URL token=TOKEN" also the words and the options' values.
void collect_secrets(const boost::json::value& value, std::vector<std::string>& out) {
  if (value.is_array()) {
    for (const boost::json::value& item : value.get_array())
      collect_secrets(item, out);
  }
  if (!value.is_string() || value.get_string().empty()) return;
  const std::string_view text = value.get_string();
  out.emplace_back(text);
  for (const std::string_view word : split(text, ' ')) {
    out.emplace_back(word);
    out.emplace_back(cut(word, '=').second);
  }
}

void hide_secrets(boost::json::value& value, const std::vector<std::string>& secrets) {
  if (value.is_array()) {
    for (boost::json::value& item : value.get_array())
      hide_secrets(item, secrets);
  } else if (value.is_object()) {
    for (auto& member : value.get_object())
      hide_secrets(member.value(), secrets);
  } else if (value.is_string()) {
    std::string text(value.get_string());
    for (const std::string& secret : secrets) {
      if (secret.size() < kMinSecretBytes) continue;
      for (size_t at = text.find(secret); at != std::string::npos;
           at = text.find(secret, at + kHidden.size())) {
        text.replace(at, secret.size(), kHidden);
      }
    }
    value = text;
  }
}

}  // namespace

observe::LogSink RecentLog::tee(observe::LogSink next) {
  if (!next) return nullptr;
  return [this, next = std::move(next)](observe::Level level, std::string_view line) {
    std::string kept(line);
    state_.with([&](State& state) {
      Queue& queue = state.queues[level >= observe::Level::kWarn ? 1 : 0];
      queue.bytes += kept.size();
      queue.lines.emplace_back(state.next++, std::move(kept));
      for (; queue.bytes > kMaxBytes; queue.lines.pop_front())
        queue.bytes -= queue.lines.front().second.size();
    });
    next(level, line);
  };
}

std::vector<std::string> RecentLog::lines() const {
  const State state = state_.get();
  std::vector<std::pair<uint64_t, std::string>> numbered;
  std::ranges::merge(state.queues[0].lines, state.queues[1].lines, std::back_inserter(numbered));
  std::vector<std::string> out;
  out.reserve(numbered.size());
  for (auto& [number, line] : numbered)
    out.push_back(std::move(line));
  return out;
}

std::string details_json(Config config, std::string_view status,
                         const std::vector<std::string>& log) {
  boost::json::object settings;
  std::vector<std::string> secrets;
  for (const Setting& setting : settings_of(config)) {
    boost::json::value value = setting.field.visit(SettingAsJson());
    // Root's access key is no secret by itself, but it is half of the credentials.
    if (setting.secret || setting.name == "auth.access_key") {
      const size_t known = secrets.size();
      collect_secrets(value, secrets);
      value = secrets.size() > known ? kHidden : std::string_view();
    }
    settings[setting.name] = std::move(value);
  }
  // Parsed, so that a secret is found even if JSON escapes it.
  const auto parsed = [](std::string_view text) {
    boost::json::error_code error;
    boost::json::value value = boost::json::parse(text, error);
    return error ? boost::json::value(observe::json_safe(text)) : value;
  };
  boost::json::array lines;
  for (const std::string& line : log)
    lines.push_back(parsed(line));
  boost::json::value out = boost::json::object{
      {"settings", std::move(settings)}, {"status", parsed(status)}, {"log", std::move(lines)}};
  hide_secrets(out, secrets);
  return boost::json::serialize(out);
}

}  // namespace drumlin::node::health
