// The OpenAPI document: routes and descriptions must agree. tests/clients/api/openapi_test.py
// compares the document with real responses.
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "api/answers.h"
#include "api/openapi/document.h"

namespace drumlin::api {
namespace {

using Problems = std::vector<std::string>;

Result<Response> serve_nothing(const AdminCall& /*call*/) {
  return no_content();
}

std::vector<Route> routes_with(const Route& added) {
  std::vector<Route> out = {added};
  out.insert(out.end(), route_table().begin(), route_table().end());
  return out;
}

// The document of the real routes and files, with one more of each.
OpenApiDocument document_with(const Route& route, std::string_view operations) {
  const std::string text =
      R"({"description": "d", "operations": {)" + std::string(operations) + "}}";
  std::vector<DescriptionFile> files(description_files().begin(), description_files().end());
  files.push_back({"added", text});
  return make_openapi_document(routes_with(route), files);
}

// The description of an operation, with further members.
std::string operation_text(const std::string& title, const std::string& members = "") {
  return "\"" + title + R"(": {"operationId": "o", "summary": "s", )" + members +
         R"("responses": {"204": {"description": "d"}}})";
}

constexpr Permission kMayTry{"admin:ViewStatus"};
constexpr char kSizeDescribed[] =
    R"("parameters": {"size": {"description": "d", "schema": {"type": "integer"}}},)";

TEST(OpenApi, EveryRouteAndParameterIsDescribedAndNothingElse) {
  EXPECT_EQ(make_openapi_document(route_table(), description_files()).problems, Problems());
}

TEST(OpenApi, ReportsWhatHasNoDescription) {
  EXPECT_EQ(document_with({"PUT POST", "/new", kMayTry, serve_nothing}, operation_text("PUT /new"))
                .problems,
            Problems{"POST /new: it has no description"});
  EXPECT_EQ(
      document_with({"PUT", "/new", kMayTry, serve_nothing, "size"}, operation_text("PUT /new"))
          .problems,
      Problems{"PUT /new: the parameter size has no description"});
  EXPECT_EQ(document_with({"PUT", "/new", kMayTry, serve_nothing, "", Route::kSmallBody},
                          operation_text("PUT /new"))
                .problems,
            Problems{"PUT /new: its body has no description"});
}

TEST(OpenApi, ReportsWhatHasNoRoute) {
  const Route route{"PUT", "/new", kMayTry, serve_nothing};
  EXPECT_EQ(document_with(route, operation_text("PUT /new") + "," + operation_text("PUT /new/{x}"))
                .problems,
            Problems{"PUT /new/{x}: there is no such route"});
  EXPECT_EQ(document_with(route, operation_text("PUT /new", kSizeDescribed)).problems,
            Problems{"PUT /new: the route takes no parameter size"});
}

TEST(OpenApi, ReportsARouteThatGeneratedClientsCouldMiss) {
  const Route route{"PUT", "/new", kMayTry, serve_nothing, "size", Route::kNeedsQuery};
  EXPECT_EQ(document_with(route, operation_text("PUT /new", kSizeDescribed)).problems,
            Problems{"PUT /new: a parameter must be required, or another route would answer"});
}

TEST(OpenApi, TraitsDecideHeadersAndAuthentication) {
  const auto operation_with = [](unsigned traits) {
    const OpenApiDocument made =
        document_with({"PUT", "/new", kMayTry, serve_nothing, "size*", traits},
                      operation_text("PUT /new", kSizeDescribed));
    return boost::json::serialize(boost::json::parse(made.text).at("paths").at("/new").at("put"));
  };
  const std::string plain = operation_with(0);
  EXPECT_NE(plain.find(R"({"type":"array","items":{"type":"integer"}})"), std::string::npos);
  const std::pair<unsigned, const char*> effects[] = {{Route::kConditional, "If-Match"},
                                                      {Route::kConditional, "\"412\""},
                                                      {Route::kBindsId, "x-drumlin-request-id"},
                                                      {Route::kKeepsAnswer, "\"409\""},
                                                      {Route::kPublic, "\"security\":[]"}};
  for (const auto& [trait, text] : effects) {
    EXPECT_EQ(plain.find(text), std::string::npos) << text;
    EXPECT_NE(operation_with(trait).find(text), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace drumlin::api
