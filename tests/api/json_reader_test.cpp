// JSON that is checked while it is read.
#include "api/json_reader.h"

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>
#include <string>

namespace drumlin::api {
namespace {

using Type = JsonField::Type;
constexpr JsonField kItemFields[] = {{"text", Type::kString, 4, nullptr, "too long"},
                                     {"number", Type::kNumber},
                                     {"pairs", Type::kStrings, 6},
                                     {"words", Type::kStringList, 6}};
constexpr JsonSchema kItem{kItemFields};
constexpr JsonField kTopFields[] = {
    {"flag", Type::kFlag}, {"one", Type::kObject, 0, &kItem}, {"list", Type::kList, 0, &kItem}};
constexpr JsonSchema kTop{kTopFields};

// The items and the object, or the error.
std::string read_by(size_t piece, std::string_view text) {
  std::string items;
  JsonReader reader(kTop, [&](std::string_view list, const boost::json::object& item) {
    items += std::string(list) + boost::json::serialize(item) + " ";
    return Status();
  });
  for (size_t at = 0; at < text.size(); at += piece)
    reader.write(text.substr(at, piece)).ignore();
  const auto whole = reader.finish();
  return whole.ok() ? items + boost::json::serialize(*whole) : whole.status().message();
}

TEST(JsonReader, PassesItemsToTheCallback) {
  for (const size_t piece : {1U, 3U, 1000U}) {
    EXPECT_EQ(read_by(piece, R"( {"list": [{"text": "a\n"}, {"number": 1e3}], "flag": true,
                                  "one": {"pairs": {"a": "b", "c": ""}}} )"),
              R"(list{"text":"a\n"} list{"number":1000} )"
              R"({"list":[],"flag":true,"one":{"pairs":{"a":"b","c":""}}})");
  }
}

TEST(JsonReader, KeepsAListOfStrings) {
  for (const size_t piece : {1U, 1000U}) {
    EXPECT_EQ(read_by(piece, R"({"one": {"words": ["ab", "", "c"], "text": "d"}})"),
              R"({"one":{"words":["ab","","c"],"text":"d"}})");
  }
}

TEST(JsonReader, RefusesWhatTheSchemaDoesNotHave) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {R"([])", "the body must be a JSON object"},
      {R"({"lists": []})", R"(unknown field "lists"; known: "flag", "one", "list")"},
      {R"({"list": [], "list": []})", R"(the field "list" comes twice)"},
      {R"({"list": [{"number": 1, "number": 1}]})", R"(the field "number" comes twice)"},
      {R"({"one": {"pairs": {"a": "", "a": ""}}})", R"(the field "a" comes twice)"},
      {R"({"list": [0]})", R"("list" must be a list of objects)"},
      {R"({"list": [[]]})", R"("list" must be a list of objects)"},
      {R"({"list": {}})", R"("list" must be a list of objects)"},
      {R"({"flag": null})", R"("flag" must be true or false)"},
      {R"({"one": {"number": -1}})", R"("number" must be a whole number)"},
      {R"({"one": {"number": 1.5}})", R"("number" must be a whole number)"},
      {R"({"one": {"pairs": {"a": {}}}})", R"("pairs" must be an object of strings)"},
      {R"({"one": {"pairs": {"abc": "defg"}}})", R"("pairs" has more than 6 bytes)"},
      {R"({"one": {"words": "a"}})", R"("words" must be a list of strings)"},
      {R"({"one": {"words": [{}]}})", R"("words" must be a list of strings)"},
      {R"({"one": {"words": [["a"]]}})", R"("words" must be a list of strings)"},
      {R"({"one": {"words": [1]}})", R"("words" must be a list of strings)"},
      {R"({"one": {"words": ["","","","","","","",""]}})", R"("words" has more than 6 bytes)"},
      {R"({"list": ["a"]})", R"("list" must be a list of objects)"},
      {R"({"one": {"text": "abcde"}})", "too long"},
      {R"({} {})", "the body is no JSON"},
      {R"({"flag": true)", "the body is no JSON"},
      {"", "the body is no JSON"}};
  for (const auto& [text, error] : cases) {
    for (const size_t piece : {1U, 1000U})
      EXPECT_TRUE(read_by(piece, text).starts_with(error)) << text << ": " << read_by(piece, text);
  }
}

TEST(JsonReader, RefusesBeforeTheTextHasEnded) {
  JsonReader reader(kTop);
  EXPECT_EQ(reader.write(R"({"one": {"text": "abcdefgh)").code(), Code::kTooLarge);
}

TEST(JsonReader, NamesLineAndColumn) {
  const std::string_view text = "{\n\"one\": {\"text\": \"\xC3\xA4\",}}";
  for (const size_t piece : {1U, 5U, 1000U})
    EXPECT_TRUE(read_by(piece, text).ends_with("(line 2, column 21)")) << read_by(piece, text);
  EXPECT_TRUE(check_json_syntax(text).message().ends_with("(line 2, column 21)"));
  EXPECT_TRUE(check_json_syntax("[1, {}]\n").ok());
}

}  // namespace
}  // namespace drumlin::api
