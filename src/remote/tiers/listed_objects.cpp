#include "remote/tiers/listed_objects.h"

#include <algorithm>

#include "transfer/listing.h"

namespace drumlin::remote {

std::set<std::string> find_listed(S3Server& server,
                                  const std::map<std::string, ExpectedObject>& expected) {
  std::set<std::string> out;
  // Each page begins at the first name that none has covered, so other objects cost few requests.
  for (auto next = expected.begin(); next != expected.end();) {
    const std::string& name = next->first;
    const std::string folder = name.substr(0, name.rfind('/') + 1);
    transfer::Request list = server.request("GET", {}, {}, "list-type=2&encoding-type=url");
    transfer::add_parameter(list.query, "prefix", folder);
    transfer::add_parameter(list.query, "start-after", name.substr(0, name.size() - 1));
    const auto answer = server.client().send(list);
    if (!answer.ok()) break;
    const auto page = transfer::parse_listing(answer->body);
    if (!page.ok()) break;
    std::string last = name;
    for (const transfer::Version& each : page->versions) {
      last = std::max(last, each.key);
      const auto found = expected.find(each.key);
      if (found != expected.end() && found->second.size == each.size &&
          found->second.etag == each.etag) {
        out.insert(each.key);
      }
    }
    next = expected.upper_bound(last);
    while (page->continuation.empty() && next != expected.end() && next->first.starts_with(folder))
      ++next;
  }
  return out;
}

}  // namespace drumlin::remote
