#include "sim/sites/remotes/objects.h"

#include <fmt/format.h>

#include "base/text/text.h"

namespace drumlin::sim {

std::string remote_content(uint64_t number) {
  std::string out;
  for (const uint64_t size = Rng(number).log_uniform(200, 20'000); out.size() < size;)
    out += fmt::format("<{}>", number);
  return out;
}

bool is_whole(std::string_view bytes) {
  while (!bytes.empty()) {
    const auto number = parse_unsigned(bytes.substr(1, bytes.find('>') - 1));
    if (!number || !bytes.starts_with(remote_content(*number))) return false;
    bytes.remove_prefix(remote_content(*number).size());
  }
  return true;
}

std::string moving_rule(std::string_view actions) {
  return fmt::format(
      "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><ObjectSizeGreaterThan>1"
      "</ObjectSizeGreaterThan></Filter>{}</Rule></LifecycleConfiguration>",
      actions);
}

std::string legal_hold_document(bool holds) {
  return xml_element("LegalHold", xml_text("Status", holds ? "ON" : "OFF"));
}

std::string resync_target() {
  return fmt::format("{}?replication-reset&arn=arn:aws:s3:::far", kMirrored);
}

std::vector<XmlElement> versions_in(const SiteClient::Answer& listing) {
  std::vector<XmlElement> out = parse_xml(listing.body).value().children;
  std::erase_if(out, [](const XmlElement& each) { return each.get("VersionId").empty(); });
  return out;
}

std::string target_of_version(const XmlElement& version) {
  return fmt::format("{}/{}?versionId={}", kMirrored, version.get("Key"), version.get("VersionId"));
}

void put_until_ok(SiteClient& client, uint32_t site, const std::string& target,
                  std::string_view body) {
  while (!client.insist(site, "PUT", target, body).ok())
    client.pause(300ms);
}

}  // namespace drumlin::sim
