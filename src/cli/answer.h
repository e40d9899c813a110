// Reads the JSON answers of the API. These functions throw if a required member is missing, or if
// a member has another type. run_client() reports that.
#pragma once

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

#include "schema/schema.h"

namespace drumlin::cli {

namespace json = boost::json;

// Converts to the struct of schema.h that its receiver takes.
struct AnyAnswer {
  json::value value;
  template <typename Answer>
  Answer as() const {
    Answer out;
    const Status read = from_json(value, out);
    return read.ok() ? out : throw std::invalid_argument(read.message());
  }
  template <typename Answer, typename = decltype(schema::from_json({}, std::declval<Answer&>()))>
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator Answer() const {
    return as<Answer>();
  }
};

// A parameter that takes an object or a value. Converting one to the other would copy it.
struct ObjectRef {
  ObjectRef(const json::object& of) : object(of) {}  // NOLINT(google-explicit-constructor)
  // NOLINTNEXTLINE(google-explicit-constructor)
  ObjectRef(const json::value& of) : object(of.as_object()) {}
  const json::object& object;
};

inline uint64_t count_in(ObjectRef of, std::string_view name) {
  return of.object.at(name).to_number<uint64_t>();
}

inline std::string text_in(ObjectRef of, std::string_view name) {
  return std::string(of.object.at(name).as_string());
}

// These return 0, false or nothing for a missing member. Nodes of earlier releases send fewer.

inline uint64_t optional_count(ObjectRef of, std::string_view name) {
  return of.object.contains(name) ? count_in(of, name) : 0;
}

inline bool optional_flag(ObjectRef of, std::string_view name) {
  return of.object.contains(name) && of.object.at(name).as_bool();
}

inline std::string_view optional_text(ObjectRef of, std::string_view name) {
  return of.object.contains(name) ? std::string_view(of.object.at(name).as_string()) : "";
}

}  // namespace drumlin::cli
