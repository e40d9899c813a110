#include "http/cookies.h"

#include <gtest/gtest.h>

namespace drumlin::http {
namespace {

std::string session_cookie_in(std::initializer_list<std::string_view> lines) {
  Headers headers;
  for (const std::string_view line : lines)
    headers.append("Cookie", line);
  return std::string(only_cookie(headers, "s").value_or("none"));
}

TEST(Cookies, FindsTheExactName) {
  EXPECT_EQ(session_cookie_in({"a=b; s=c==; d"}), "c==");
  EXPECT_EQ(session_cookie_in({"a=b", "s=\"c\""}), "c");
  EXPECT_EQ(session_cookie_in({"S=a; ss=b; a=s=c"}), "none");
  EXPECT_EQ(session_cookie_in({}), "none");
}

TEST(Cookies, TwoOfOneNameCountAsNone) {
  EXPECT_EQ(session_cookie_in({"s=a; s=b"}), "none");
  EXPECT_EQ(session_cookie_in({"s=a", "s=a"}), "none");
}

}  // namespace
}  // namespace drumlin::http
