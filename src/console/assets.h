// The files of the web console, which the build embeds (embed.cmake), and their delivery.
#pragma once

#include <span>
#include <string_view>

namespace drumlin::http {
class Exchange;
}

namespace drumlin::console {

struct Asset {
  std::string_view path;  // below /console/
  std::string_view etag;
  std::string_view text;
};
std::span<const Asset> assets();

// Answers a GET or HEAD, under a policy that lets the page use nothing but this origin. The empty
// path is the page itself. Returns false, and sends nothing, if there is no such file. Yields.
bool serve_asset(http::Exchange& exchange, std::string_view path);

}  // namespace drumlin::console
