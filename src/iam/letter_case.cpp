#include "iam/letter_case.h"

#include <fmt/format.h>

#include <algorithm>
#include <compare>
#include <vector>

#include "base/tenant.h"

namespace drumlin::iam {
namespace {

// A provider's name is a URL, whose path has letter case.
bool ignores_case(const store::UserTable& table, Type type) {
  return table.settings().strict && type != Type::kProvider;
}

std::strong_ordering compare_folded(std::string_view a, std::string_view b) {
  const auto fold = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c & 0xff; };
  return std::lexicographical_compare_three_way(
      a.begin(), a.end(), b.begin(), b.end(), [&](char x, char y) { return fold(x) <=> fold(y); });
}

// A total order, so that a page may end between two spellings of one name.
bool is_listed_after(std::string_view a, std::string_view b) {
  const std::strong_ordering order = compare_folded(a, b);
  return std::is_eq(order) ? a > b : std::is_gt(order);
}

}  // namespace

Result<std::string> stored_spelling(const store::UserTable& table, Type type,
                                    std::string_view tenant, std::string_view name) {
  if (!ignores_case(table, type) || find_subject(table, type, tenant, name))
    return std::string(name);
  // each_name() gives the slashes of a group as they are stored.
  const std::string wanted(type == Type::kGroup ? without_tenant(stored_name(type, tenant, name))
                                                : name);
  std::vector<std::string> found;
  each_name(table, type, tenant, {}, [&](std::string_view each) {
    if (each.size() != wanted.size() || std::is_neq(compare_folded(each, wanted))) return true;
    // A built-in policy that is not stored yet leaves the other spellings free for new policies.
    const auto subject = find_subject(table, type, tenant, each);
    if (subject && (type != Type::kPolicy || subject->policy != nullptr))
      found.push_back(subject->name);
    return found.size() < 2;
  });
  if (found.size() < 2) return found.empty() ? std::string(name) : found.front();
  return Status(Code::kInvalidArgument,
                fmt::format("The {} {} can mean {} or {}: write it in the letter case of one",
                            names_of(type).noun, name, found[0], found[1]));
}

void each_listed_name(const store::UserTable& table, Type type, std::string_view tenant,
                      std::string_view after, const NameVisitor& visit) {
  if (!ignores_case(table, type)) return each_name(table, type, tenant, after, visit);
  std::vector<std::string_view> names;  // into the table
  each_name(table, type, tenant, {}, [&](std::string_view name) {
    if (is_listed_after(name, after)) names.push_back(name);
    return true;
  });
  // A page needs only the first few in order.
  std::ranges::make_heap(names, is_listed_after);
  while (!names.empty() && visit(names.front())) {
    std::ranges::pop_heap(names, is_listed_after);
    names.pop_back();
  }
}

}  // namespace drumlin::iam
