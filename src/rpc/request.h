// A request between nodes is a struct in the room that answers it:
//
//   struct CountRows {
//     static constexpr rpc::Kind kKind{.number = 70, ...};  // see kind.h
//     using Answer = RowCount;                              // void: only a Status
//     uint32_t shard = 0;
//     void fields(auto& a) { a(shard); }                    // see base/format/archive.h
//   };
//
// Nodes::serve() registers the function that answers it, and Nodes::call() sends it. A node of an
// earlier release answers a number that it does not know with kUnsupported.
//
// Three kinds of message need no fields(). An empty struct has no bytes. A string or Blob is sent
// as it is. A type with a static decode() has a format of its own, and a function encode() beside
// it.
#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include "base/buffer.h"
#include "base/format/archive.h"
#include "base/rope.h"
#include "rpc/kind.h"

namespace drumlin::rpc {

template <typename Request, typename Answer = typename Request::Answer>
using Reply = std::conditional_t<std::is_void_v<Answer>, Status, Result<Answer>>;

// `message` is the request or its answer.
template <typename Request, typename Message>
Rope encode_message(Message&& message) {
  using T = std::remove_cvref_t<Message>;
  if constexpr (std::is_empty_v<T>) {
    return {};
  } else if constexpr (std::is_same_v<T, std::string>) {
    return std::forward<Message>(message);
  } else if constexpr (std::is_same_v<T, Blob>) {
    return {{}, message};
  } else if constexpr (requires { &T::decode; }) {
    return encode(std::forward<Message>(message));
  } else if constexpr (Request::kKind.versioned) {
    return encode_value(message);
  } else {
    return encode_plain(message);
  }
}

// T is the request or its answer, and `bytes` a Buffer or a Blob. kCorrupt, kUnsupported.
template <typename Request, typename T, typename Bytes>
Result<T> decode_message(Bytes bytes) {
  constexpr const char* kWhat = "message of another node";
  if constexpr (std::is_empty_v<T>) {
    return T();
  } else if constexpr (std::is_same_v<T, std::string>) {
    return std::string(bytes.view());
  } else if constexpr (std::is_same_v<T, Blob>) {
    return bytes;
  } else if constexpr (requires { T::decode(bytes.view()); }) {
    return T::decode(bytes.view());
  } else if constexpr (requires { T::decode(std::move(bytes)); }) {
    return T::decode(std::move(bytes));
  } else if constexpr (requires { &T::decode; }) {
    return T::decode(std::move(bytes).into_blob());
  } else if constexpr (Request::kKind.versioned) {
    return decode_value<T>(bytes.view(), kWhat);
  } else {
    return decode_plain<T>(bytes.view(), kWhat);
  }
}

}  // namespace drumlin::rpc
