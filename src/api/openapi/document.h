// The OpenAPI document that GET /v1/openapi.json returns. The route table supplies paths, methods,
// parameters, conditional headers, request ids, authentication and the common errors. The JSON
// files in this folder supply names, descriptions and schemas; README.md has their format.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/routes.h"

namespace drumlin::api {

struct DescriptionFile {
  std::string_view name;  // without ".json"
  std::string_view text;
};

// The JSON files in this folder.
std::span<const DescriptionFile> description_files();

struct OpenApiDocument {
  std::string text;
  // Where routes and descriptions disagree. The text leaves those parts out.
  std::vector<std::string> problems;
};

// REQUIRES: the files have the format of README.md.
OpenApiDocument make_openapi_document(std::span<const Route> routes,
                                      std::span<const DescriptionFile> files);

}  // namespace drumlin::api
