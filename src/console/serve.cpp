#include <algorithm>

#include "console/assets.h"
#include "http/exchange.h"

namespace drumlin::console {
namespace {

constexpr std::string_view kContentSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
    "media-src 'self'; frame-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'self'; frame-ancestors 'none'";

std::string_view type_of(std::string_view path) {
  if (path.ends_with(".html")) return "text/html; charset=utf-8";
  if (path.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (path.ends_with(".css")) return "text/css; charset=utf-8";
  return path.ends_with(".svg") ? "image/svg+xml" : "text/plain; charset=utf-8";
}

}  // namespace

bool serve_asset(http::Exchange& exchange, std::string_view path) {
  if (path.empty()) path = "index.html";
  const std::span<const Asset> all = assets();
  const auto asset = std::ranges::find(all, path, &Asset::path);
  if (asset == all.end()) return false;
  const bool cached =
      exchange.head().headers.get("If-None-Match").find(asset->etag) != std::string_view::npos;
  http::ResponseHead head;
  head.status = cached ? 304 : 200;
  // Browsers must ask each time, or they would mix the files of two releases.
  head.headers = {{"Content-Type", type_of(path)},
                  {"ETag", asset->etag},
                  {"Cache-Control", "no-cache"},
                  {"Content-Security-Policy", kContentSecurityPolicy},
                  {"Cross-Origin-Opener-Policy", "same-origin"},
                  {"Referrer-Policy", "same-origin"}};
  exchange.respond(std::move(head), asset->text).ignore();
  return true;
}

}  // namespace drumlin::console
