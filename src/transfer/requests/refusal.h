// Refusal: what an answer that is no success says. Internal to the room. Nothing here yields.
#pragma once

#include <string>
#include <string_view>

#include "http/client.h"

namespace drumlin::transfer {

struct Refusal {
  Status failure;             // with the codes of client.h
  std::string code = {};      // of the error document; may be empty
  std::string region = {};    // in which the server wants the request signed; may be empty
  std::string endpoint = {};  // of the bucket, as a URL or a host; may be empty
  bool is_redirect = false;
  bool is_throttled = false;  // the server asks for fewer requests
  Duration retry_after{};

  // `url` is for the message.
  static Refusal of(std::string_view url, std::string_view method,
                    const http::Client::Response& response, WallTime now);
};

}  // namespace drumlin::transfer
