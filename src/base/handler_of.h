// handler_of: chooses, at compile time, the one object that has an on() for a type of request.
#pragma once

namespace drumlin {

template <typename Handler, typename... Arguments>
concept Handles = requires(Handler& handler, Arguments&... arguments) {
  handler.on(arguments...);
};

template <typename... Arguments, typename First, typename... Rest>
auto& handler_of(First& first, Rest&... rest) {
  if constexpr (Handles<First, Arguments...>) {
    static_assert(!(Handles<Rest, Arguments...> || ...), "a request has several handlers");
    return first;
  } else {
    static_assert(sizeof...(Rest) > 0, "a request has no handler");
    return handler_of<Arguments...>(rest...);
  }
}

}  // namespace drumlin
