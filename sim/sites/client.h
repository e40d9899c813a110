// SiteClient: a simulated client of the API ports of both sites, with root's keys.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/client.h"
#include "sim/sites/pair.h"

namespace drumlin::sim {

// Its keys only show how far the standby has come, so sites are not compared by it.
inline constexpr std::string_view kMarksNamespace = "marks";

// What the operator knows of the sites, and tells the clients.
struct SiteRoles {
  uint32_t primary = 0;
  std::array<bool, 2> has_data = {true, false};  // it has been a primary
  // Each rises before a command that may replace the site's data, or let it take writes.
  std::array<uint64_t, 2> tenure = {0, 0};
  // Since when the site must refuse writes, in its present tenure.
  std::array<Instant, 2> read_only_since = {kNever, kNever};
};

class SiteClient {
 public:
  struct Answer {
    int status = 0;  // 0: none
    std::string body;
    http::Headers headers;
    bool names_moment_of_fencing = false;  // that header is removed

    bool ok() const { return status / 100 == 2; }
    bool is_definite() const { return status != 0 && status < 500; }
    bool says(std::string_view text) const { return body.find(text) != std::string::npos; }
    std::string header(std::string_view name) const { return std::string(headers.get(name)); }
    // The moment of a standby.
    std::optional<WallTime> as_of() const;
    boost::json::object json() const;  // REQUIRES: the body is an object
  };

  // Runs `work` in a new process. `pair` must outlive the world's fibers.
  static void spawn(SitePair& pair, const std::string& name, std::function<void(SiteClient&)> work);

  SiteClient(SitePair& pair, Runtime& runtime, Rng numbers)
      : rng(numbers), pair_(pair), runtime_(runtime) {}

  // Asks a random node. An internal error is a violation, unless a disk is damaged. Yields.
  Answer ask(uint32_t site, std::string_view method, const std::string& target,
             std::string_view body = {}, const http::Headers& headers = {});
  // Root signs, unless the headers say who does.
  Answer ask_node(SitePair::Place place, std::string_view method, const std::string& target,
                  std::string_view body = {}, const http::Headers& headers = {});
  // Repeats the request until the answer is definite.
  Answer insist(uint32_t site, std::string_view method, const std::string& target,
                std::string_view body = {});
  // For a random time up to `longest`.
  void pause(Duration longest);
  Runtime& runtime() const { return runtime_; }

  Rng rng;
  bool expects_damage = false;  // of a tier, so that an internal error is no violation

 private:
  SitePair& pair_;
  Runtime& runtime_;
  std::map<Endpoint, std::unique_ptr<http::Client>> connections_;
};

}  // namespace drumlin::sim
