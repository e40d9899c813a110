// Clients: requests about the bucket and its objects.
#include "sim/rigs/shards/clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin::sim::routers {
namespace {

constexpr uint64_t kMaxBody = 100;

// Counts a request until its fiber ends, even if a restart unwinds it.
class RunningRequest {
 public:
  RunningRequest(size_t& running, bool* busy) : running_(running), busy_(busy) {
    ++running_;
    if (busy_ != nullptr) *busy_ = true;
  }
  ~RunningRequest() {
    --running_;
    if (busy_ != nullptr) *busy_ = false;
  }
  RunningRequest(const RunningRequest&) = delete;
  RunningRequest& operator=(const RunningRequest&) = delete;

 private:
  size_t& running_;
  bool* const busy_;
};

// The errors that store/store.h and the requests allow here. All but the first mean "not done".
bool is_expected(const Status& status) {
  constexpr std::array kCodes = {Code::kOutcomeUnknown, Code::kUnavailable, Code::kExhausted,
                                 Code::kAborted, Code::kNotFound};
  return status.ok() || std::ranges::find(kCodes, status.code()) != kCodes.end();
}

// The low half decides which shard is the anchor.
shard::RequestDigest name_of(const Write& write) {
  return write.named ? shard::RequestDigest{1, write.number} : shard::RequestDigest();
}

Result<store::Transacted> as_transacted(const Result<store::Written>& written) {
  DRUMLIN_TRY(written.status());
  store::Transacted out;
  if (written->outcome != store::Written::Outcome::kDone) out.outcome = Code::kFailedPrecondition;
  out.results.push_back({out.outcome, shard::Detail::kNone, written->version});
  return out;
}

std::string rule_for_all_but_first(uint32_t keys) {
  lifecycle::Rules rules;
  for (Key key = 1; key < keys; ++key) {
    lifecycle::Rule& rule = rules.emplace_back();
    rule.id = rule.filter.prefix = std::string(1, letter_of(key));
    rule.enabled = true;
    rule.days = 1;
  }
  return lifecycle::encode(rules, "rules");
}

}  // namespace

Clients::Clients(Environment& environment, const Layout& layout)
    : environment_(environment),
      layout_(layout),
      model_(environment, layout),
      changes_(environment, layout, model_),
      cluster_(environment, layout, [this](const AppliedEntry& entry) {
        model_.applied(entry);
        changes_.applied();
      }) {}

store::Call Clients::Request::call() const {
  return {after(clock, deadline), {auth::Principal::root(), "s3:ListBucket"}};
}

void Clients::start(NodeId node, std::string_view name, std::function<Status(const Request&)> body,
                    bool* busy) {
  if (busy != nullptr && *busy) return;
  Node& at = cluster_.node(node);
  const size_t number = ++requests_;
  if (environment_.reports()) environment_.report(fmt::format("request {}: {}", number, name));
  at.runtime().spawn("client", [this, &at, name, number, busy, body = std::move(body)] {
    const RunningRequest running(running_, busy);
    const Status status =
        body({at.router(), model_.now(), environment_.now(), layout_.deadline, environment_});
    if (!status.ok() && !status.is(Code::kNotFound)) ++failures_;
    if (environment_.reports())
      environment_.report(
          fmt::format("request {} ({}) ends: {}", number, name, status.to_string()));
    if (!environment_.check(is_expected(status)))
      environment_.fail(fmt::format("a request ({}) ends with {}", name, status.to_string()));
  });
  environment_.scheduler().run_ready();
}

void Clients::require(bool holds, std::string_view otherwise) {
  if (!environment_.check(holds)) environment_.fail(std::string(otherwise));
}

// For requests whose kNotFound means that the bucket is missing.
Status Clients::object_request_ended(const Request& request, Status status) {
  require(!status.is(Code::kNotFound) || model_.was_missing(request.began),
          "a request misses the bucket, which existed all the time");
  require(!status.ok() || model_.existed(request.began),
          "a request finds the bucket, which was missing all the time");
  return status;
}

std::optional<shard::BucketRecord> Clients::bucket_record() {
  replica::QueryRequest request;
  request.query = shard::encode_query(shard::GetBucket{layout_.bucket});
  return shard::decode_get_bucket_reply(cluster_.log(0).query(request).value().reply)
      .value()
      .record;
}

// -- The bucket.

void Clients::create(NodeId node) {
  start(node, "create", [this](const Request& request) {
    ++model_.open_requests().creations;
    Status status = request.ask(store::CreateBucket{layout_.bucket, layout_.partitions}).status();
    if (!status.is(Code::kOutcomeUnknown)) --model_.open_requests().creations;
    return object_request_ended(request, status.is(Code::kAlreadyExists) ? Status() : status);
  });
}

void Clients::drop(NodeId node) {
  start(node, "drop", [this](const Request& request) {
    // A request that joins an unfinished deletion shares what that one has found before.
    const auto record = bucket_record();
    const bool joins = record && record->state == shard::BucketState::kDeleting;
    ++model_.open_requests().deletions;
    Status status = request.ask(store::DeleteBucket{layout_.bucket}).status();
    if (!status.is(Code::kOutcomeUnknown)) --model_.open_requests().deletions;
    require(!status.ok() || model_.was_missing(request.began),
            "a deletion of the bucket is acknowledged, but the bucket existed all the time");
    if (!status.is(Code::kFailedPrecondition)) return object_request_ended(request, status);
    require(joins || model_.had_objects(request.began),
            "the bucket is called not empty, but was empty all the time");
    return Status();
  });
}

// A removal is final only if no request to set the rule overlaps it.
void Clients::set_rule(NodeId node, bool on) {
  start(node, on ? "set the rule" : "remove the rule", [this, on](const Request& request) {
    if (on) {
      ++rules_begun_;
      ++rules_open_;
      model_.allow_rule(true);
    }
    const size_t begun = rules_begun_;
    const bool alone = rules_open_ == 0;
    const store::Configure configure{layout_.bucket, std::string(shard::kLifecycleItem),
                                     on ? rule_for_all_but_first(layout_.keys) : std::string()};
    Status status = request.ask(configure).status();
    if (status.ok() && on) --rules_open_;
    if (status.ok() && alone && begun == rules_begun_) model_.allow_rule(false);
    return object_request_ended(request, std::move(status));
  });
}

// -- Writes.

void Clients::write(NodeId node, std::vector<Access> accesses, bool named) {
  Write& write = model_.add_write(std::move(accesses), named);
  if (named) named_.push_back(&write);
  attempt(node, write);
}

void Clients::retry(NodeId node, size_t back) {
  if (!named_.empty()) attempt(node, *named_[named_.size() - 1 - back % named_.size()]);
}

void Clients::attempt(NodeId node, Write& write) {
  if (environment_.reports()) environment_.report(fmt::format("write {} is sent", write.number));
  start(node, "write", [this, &write](const Request& request) {
    Model::attempt(write);
    const auto answer = send(request, write);
    if (answer.ok()) {
      answered(write, *answer);
      return Status();
    }
    if (!answer.is(Code::kOutcomeUnknown)) model_.not_done(write);
    return object_request_ended(request, answer.status());
  });
}

void Clients::answered(Write& write, const store::Transacted& answer) {
  if (answer.outcome != Code::kOk) {
    model_.refused(write);
    return;
  }
  std::vector<uint64_t> versions;
  for (const shard::OperationResult& result : answer.results)
    versions.push_back(result.version);
  model_.succeeded(write, versions);
}

store::Operation Clients::operation_of(const Write& write, const Access& access) const {
  store::Operation out;
  out.bucket = layout_.bucket;
  out.key = layout_.names[access.key];
  out.when.absent = access.when == Access::When::kAbsent;
  out.when.present = access.when == Access::When::kPresent;
  if (access.when == Access::When::kEtag) out.when.etags = {access.etag};
  out.when.other_than = {write.mark()};
  switch (access.kind) {
    case Access::Kind::kCheck:
      break;
    case Access::Kind::kDelete:
      out.kind = store::Operation::Kind::kDelete;
      break;
    case Access::Kind::kPut:
      out.kind = store::Operation::Kind::kPut;
      out.attributes.etag = write.value_of(access.key);
      out.attributes.ttl_ms = static_cast<uint64_t>(to_ms(access.ttl));
      out.body = Blob(write.value_of(access.key));
      break;
    case Access::Kind::kMove:
      out.kind = store::Operation::Kind::kPut;
      out.from = store::Operation::Source{layout_.bucket, layout_.names[access.source], 0, true};
      break;
  }
  return out;
}

// A single put or delete is a request of its own. Everything else is a transaction.
Result<store::Transacted> Clients::send(const Request& request, const Write& write) {
  store::Transact transact{{}, name_of(write)};
  for (const Access& access : write.accesses)
    transact.operations.push_back(operation_of(write, access));
  const Access& first = write.accesses.front();
  store::Operation& only = transact.operations.front();
  if (write.accesses.size() == 1 && first.kind == Access::Kind::kDelete) {
    return as_transacted(
        request.ask(store::DeleteObject{only.bucket, only.key, {only.when, transact.name}}));
  }
  if (write.accesses.size() == 1 && first.kind == Access::Kind::kPut) {
    only.when.other_than.clear();  // the ETag names the write
    return as_transacted(request.ask(store::PutObject{
        only.bucket, only.key, only.attributes, only.body, {only.when, transact.name}}));
  }
  return request.ask(std::move(transact));
}

void Clients::look_up(NodeId node, size_t back) {
  if (named_.empty()) return;
  Write& write = *named_[named_.size() - 1 - back % named_.size()];
  if (write.accesses.size() == 1) return;  // only transactions can be looked up
  start(node, "lookup", [this, &write](const Request& request) -> Status {
    const bool was_known = write.committed != kNoTick || write.refused;
    DRUMLIN_ASSIGN(const auto found, request.ask(store::FindTransaction{name_of(write)}));
    const bool ended = found.state == store::FoundTransaction::State::kEnded;
    require(ended || !was_known, "the outcome of a named transaction is not found");
    if (ended) answered(write, found.transacted);
    return {};
  });
}

// -- Reads.

void Clients::got(const Request& request, Key key, const store::GotObject& object) {
  const std::string etag = object.found ? object.object.attributes.etag : std::string();
  require(object.body.view() == etag, "an object is read with the body of another");
  model_.read(request.began, {key, etag, object.version});
}

void Clients::get(NodeId node, std::vector<Key> keys) {
  start(node, "get", [this, keys = std::move(keys)](const Request& request) {
    if (keys.size() == 1) {
      const auto object = request.ask(
          store::GetObject{layout_.bucket, layout_.names[keys.front()], true, {}, kMaxBody});
      if (object.ok()) got(request, keys.front(), *object);
      return object_request_ended(request, object.status());
    }
    store::GetObjects several;
    for (const Key key : keys)
      several.names.push_back({layout_.bucket, layout_.names[key]});
    const auto objects = request.ask(std::move(several));
    for (size_t i = 0; objects.ok() && i < keys.size(); ++i)
      got(request, keys[i], objects->objects.at(i));
    return object_request_ended(request, objects.status());
  });
}

void Clients::list(NodeId node) {
  start(node, "list", [this](const Request& request) {
    store::ListObjects all;
    all.bucket = layout_.bucket;
    all.consistent = layout_.is_namespace;
    const auto listing = request.ask(std::move(all));
    if (!listing.ok()) return object_request_ended(request, listing.status());
    std::vector<Seen> seen;
    auto item = listing->items.begin();
    for (Key key = 0; key < layout_.keys; ++key) {
      seen.push_back({key, {}, std::nullopt});
      if (item == listing->items.end() || item->key != layout_.names[key]) continue;
      seen.back() = {key, std::string(item->etag), item->version};
      ++item;
    }
    require(item == listing->items.end() && !listing->truncated,
            "a list is out of order, has an unknown key, or claims to have more");
    model_.listed(request.began, seen);
    if (layout_.is_namespace) model_.listed_at_once(request.began, seen);
    return object_request_ended(request, Status());
  });
}

}  // namespace drumlin::sim::routers
