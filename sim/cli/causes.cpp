#include "sim/cli/causes.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <vector>

#include "sim/plan/plan.h"
#include "sim/workload/keys.h"

namespace drumlin::sim {
namespace {

constexpr size_t kLongestCause = 200;
constexpr size_t kLongestEnd = 200;  // what without_middle() keeps on each side

bool in_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

void replace_all(std::string& text, std::string_view what, std::string_view by) {
  for (size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + by.size()))
    text.replace(at, what.size(), by);
}

// Keys with spaces or other special characters. Longest first, as one may be a prefix of another.
std::vector<std::string> odd_keys() {
  std::vector<std::string> out;
  for (uint32_t number = 0; number < kKeysPerBucket; ++number) {
    const std::string key = key_name(number, true);
    out.push_back(key);
    out.push_back(uri_encode(key, true));
    out.push_back(uri_encode(key, false));
  }
  std::sort(out.begin(), out.end(), [](const std::string& a, const std::string& b) {
    return a.size() != b.size() ? a.size() > b.size() : a < b;
  });
  return out;
}

std::string without_numbers(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto end = std::find_if_not(text.begin(), text.end(), in_word);
    const auto length = std::max<size_t>(1, static_cast<size_t>(end - text.begin()));
    const std::string_view word = text.substr(0, length);
    const bool number = std::any_of(word.begin(), word.end(), [](char c) {
      return std::isdigit(static_cast<unsigned char>(c));
    });
    out += number ? std::string_view("N") : word;
    text.remove_prefix(length);
  }
  return out;
}

// Text in parentheses is detail, such as the log of each node.
void drop_details(std::string& text) {
  for (size_t at = text.find(" ("); at != std::string::npos; at = text.find(" (", at)) {
    const size_t end = text.find_first_of("()[]", at + 2);
    if (end != std::string::npos && text[end] == ')') {
      text.erase(at, end + 1 - at);
    } else {
      ++at;
    }
  }
}

// Removes the context that some checkers add to a violation.
void drop_story(std::string& text) {
  // The number of the schedule's failing command.
  const size_t schedule = text.rfind(" (in a schedule of ");
  if (schedule != std::string::npos) text.erase(schedule);
  // The requests of a history that is not serializable.
  if (text.starts_with("no serial order explains")) text.erase(text.find(':'));
  // A list of an object's requests, as in "client 1 at 0.250 s: read -> 200, ...", and the answers
  // that the last one could have got. The last request characterizes the bug best.
  constexpr std::string_view kBefore = "no order of the requests explains the answers: ";
  const size_t list = text.find(kBefore);
  if (list == std::string::npos) return;
  const size_t begin = list + kBefore.size();
  const size_t last = text.rfind(" s: ", text.find("; S3 can answer"));
  if (last == std::string::npos || last < begin) return;
  const size_t verb = last + std::string_view(" s: ").size();
  text = text.substr(0, begin) + text.substr(verb, text.find(' ', verb) - verb);
}

}  // namespace

std::string cause_of(std::string_view detail) {
  static const std::vector<std::string> kOddKeys = odd_keys();
  std::string text(detail);
  drop_story(text);
  for (const std::string& key : kOddKeys)
    replace_all(text, key, "key-0");
  text = without_numbers(text);
  drop_details(text);
  // A stale read returns an older value, or none if there was none yet.
  replace_all(text, "nothing", "N");
  // Keys in directories, ids of writes, lists of nodes.
  constexpr std::array<std::array<std::string_view, 2>, 5> kShorter = {
      {{"dir/key-N", "key-N"}, {"N.N", "N"}, {"N-N", "N"}, {"N N", "N"}, {"N, N", "N"}}};
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const auto& [longer, shorter] : kShorter)
      replace_all(text, longer, shorter);
  }
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  if (text.size() > kLongestCause) text.resize(kLongestCause);
  return text;
}

std::string without_middle(std::string_view text) {
  if (text.size() <= 2 * kLongestEnd) return std::string(text);
  // Do not cut within a UTF-8 character.
  const auto begins = [&](size_t at) {
    return (static_cast<unsigned char>(text[at]) & 0xc0) != 0x80;
  };
  size_t head = kLongestEnd;
  while (head > 0 && !begins(head))
    --head;
  size_t tail = text.size() - kLongestEnd;
  while (tail < text.size() && !begins(tail))
    ++tail;
  return std::string(text.substr(0, head)) + " ... " + std::string(text.substr(tail));
}

}  // namespace drumlin::sim
