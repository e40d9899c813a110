// MergedListener: accepts the connections of two listeners, so that one server has two ports.
#pragma once

#include <memory>

#include "runtime/runtime.h"

namespace drumlin::node {

class MergedListener final : public Listener {
 public:
  // `runtime` must outlive it.
  MergedListener(Runtime& runtime, std::unique_ptr<Listener> first,
                 std::unique_ptr<Listener> second);
  ~MergedListener() override;
  MergedListener(const MergedListener&) = delete;
  MergedListener& operator=(const MergedListener&) = delete;

  // The first call starts a fiber for each listener. These end after close().
  Result<std::unique_ptr<Stream>> accept() override;
  void close() override;
  Endpoint local() const override;  // of the first

 private:
  struct State;
  Runtime& runtime_;
  const std::shared_ptr<State> state_;
  bool started_ = false;
};

}  // namespace drumlin::node
