// Nodes: sends requests (request.h) to any node of the cluster, and answers those that arrive here.
//
// A request to this node itself takes the same route, but is not encoded, and has no deadline.
// All calls run on the first reactor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "rpc/channel.h"
#include "rpc/request.h"
#include "rpc/server.h"
#include "runtime/fan_out.h"

namespace drumlin::rpc {

class Nodes final : public Handler {
 public:
  using Channels = std::map<NodeId, Channel*>;
  using Listener = std::function<void(NodeId from, uint8_t kind, Buffer payload)>;

  Nodes(Runtime& runtime, NodeId self) : runtime_(runtime), self_(self) {}

  NodeId self() const { return self_; }
  // The channels must outlive every call, also after they were replaced.
  void set_peers(Channels peers) { peers_ = std::move(peers); }
  // The other nodes, in order. The next wait may change them.
  std::vector<NodeId> peers() const;
  bool is_peer(NodeId node) const { return peers_.contains(node); }
  size_t size() const { return peers_.size() + 1; }
  // This node is always connected. One that is new, or was removed, never is.
  bool connected(NodeId node, Lane lane = Lane::kControl) const;
  std::vector<NodeId> connected_peers() const;
  bool loses_large_packets(NodeId node) const;  // as Channel's

  // Yields. Errors as Channel::call() and decode_message().
  template <typename Request, typename R = std::remove_cvref_t<Request>>
  Reply<R> call(NodeId node, Request&& request, Instant deadline) const {
    if (node == self_) return answer_here<R>(std::forward<Request>(request));
    Result<Blob> bytes =
        send(node, R::kKind, encode_message<R>(std::forward<Request>(request)), deadline);
    if constexpr (!std::is_void_v<typename R::Answer>) {
      if (bytes.ok()) return decode_message<R, typename R::Answer>(std::move(*bytes));
    }
    return bytes.status();
  }

  // Asks the nodes in parallel. Those that are not connected fail at once, with kUnavailable.
  template <typename Request>
  std::map<NodeId, Reply<Request>> call_all(const std::vector<NodeId>& nodes,
                                            const Request& request, Instant deadline) const {
    auto replies = results_of(runtime_, "call nodes", nodes.size(), nodes.size(),
                              [this, nodes, request, deadline](size_t i) -> Reply<Request> {
                                if (!connected(nodes[i])) return not_connected(nodes[i]);
                                return call(nodes[i], request, deadline);
                              });
    std::map<NodeId, Reply<Request>> out;
    for (size_t i = 0; i < nodes.size(); ++i)
      out.emplace(nodes[i], std::move(replies[i]));
    return out;
  }

  // `answer` takes the request, or the sender's id and the request. It runs in a fiber of its own,
  // and may yield. It is never removed, so what it captures must outlive the server's fibers.
  // REQUIRES: no other request has that number.
  template <typename Request, typename Answer>
  void serve(Answer answer) {
    Typed<Request> typed = [answer](NodeId from, Request& request) -> Reply<Request> {
      if constexpr (std::is_invocable_v<Answer, NodeId, Request&>) {
        return answer(from, request);
      } else {
        return answer(request);
      }
    };
    add({Request::kKind, std::make_shared<Typed<Request>>(std::move(typed)),
         answer_bytes<Request>});
  }
  // For messages, which have no answer. As Handler::on_message().
  void listen(Listener listener) { listener_ = std::move(listener); }

  void on_message(NodeId from, uint8_t kind, Buffer payload) override;
  Result<Rope> on_request(NodeId from, uint8_t kind, Buffer payload) override;
  bool is_prompt(uint8_t kind) const override;

 private:
  template <typename Request>
  using Typed = std::function<Reply<Request>(NodeId from, Request& request)>;
  struct Entry {
    Kind kind;
    std::shared_ptr<const void> typed;  // the Typed function of the request
    Result<Rope> (*answer_bytes)(const void* typed, NodeId from, Buffer payload);
  };

  template <typename Request>
  static Result<Rope> answer_bytes(const void* typed, NodeId from, Buffer payload) {
    Result<Request> request = decode_message<Request, Request>(std::move(payload));
    DRUMLIN_TRY(request.status());
    Reply<Request> reply = (*static_cast<const Typed<Request>*>(typed))(from, *request);
    if constexpr (std::is_void_v<typename Request::Answer>) {
      DRUMLIN_TRY(reply);
      return Rope();
    } else {
      DRUMLIN_TRY(reply.status());
      return encode_message<Request>(std::move(*reply));
    }
  }

  template <typename Request>
  Reply<Request> answer_here(Request request) const {
    const auto entry = entries_.find(Request::kKind.number);
    if (entry == entries_.end()) return unknown(Request::kKind.number);
    DRUMLIN_CHECK(entry->second.answer_bytes == answer_bytes<Request>);  // else the cast is wrong
    return (*static_cast<const Typed<Request>*>(entry->second.typed.get()))(self_, request);
  }

  void add(Entry entry);
  Result<Blob> send(NodeId node, Kind kind, Rope payload, Instant deadline) const;
  static Status unknown(uint8_t kind);
  static Status not_connected(NodeId node);

  Runtime& runtime_;
  const NodeId self_;
  Channels peers_;
  std::map<uint8_t, Entry> entries_;
  Listener listener_;
};

}  // namespace drumlin::rpc
