// Session: the work of shard 0's leader under one revision of the site's record. It ends when the
// record changes, also by the session itself, or when the node stops leading; then the next begins.
#pragma once

#include "replica/transport/rate_limiter.h"
#include "site/link.h"

namespace drumlin::site {

struct Session {
  Session(Context& context, shard::SiteView view)
      : c(context), site(std::move(view)), link(c, site.record) {}

  uint64_t revision() const { return site.record.revision; }
  // False: the session has ended. Yields.
  bool wait_for(Duration length) {
    return c.runtime.sleep_for(length, &ended).ok() && !ended.cancelled();
  }
  void end() {
    ended.cancel();
    link.close();
  }

  // As Context::write() and change(). A command that may still arrive must not meet later ones of
  // the same revision, so an unknown outcome ends the session.
  Result<shard::Reply> write(uint32_t shard, shard::Payload command) {
    if (ended.cancelled()) return Status(Code::kCancelled, "the role of this site has changed");
    Result<shard::Reply> reply = c.write(shard, std::move(command));
    end_if_unsure(reply.status());
    return reply;
  }
  Status change(shard::ChangeSite command) {
    const bool last = command.record.has_value();
    if (ended.cancelled()) return {Code::kCancelled, "the role of this site has changed"};
    const Status done = c.change(site, std::move(command));
    end_if_unsure(done);
    if (last) end();
    return done;
  }

  // As Link::ask(), for data. Waits as long as the record's `bytes_per_s` demands: for the
  // `expected` bytes before the request, and for any others after it.
  template <typename R>
  Result<std::string> fetch(R request, size_t expected = 0) {
    DRUMLIN_TRY(budget.pass(c.runtime, expected, site.record.bytes_per_s, &ended));
    const Duration timeout = transfer_time_;
    const Instant end = after(c.runtime.clock(), timeout);
    Result<std::string> fetched = link.ask(std::move(request), timeout);
    if (c.runtime.clock().now() >= end)
      transfer_time_ = std::min(2 * timeout, kLongestTransferTime);
    DRUMLIN_ASSIGN(std::string answer, std::move(fetched));
    if (answer.size() > expected)
      DRUMLIN_TRY(
          budget.pass(c.runtime, answer.size() - expected, site.record.bytes_per_s, &ended));
    return answer;
  }

  Context& c;
  shard::SiteView site;
  Link link;
  Cancellation ended;
  replica::RateLimiter budget;
  std::shared_ptr<void> work;  // the state of the role; see Context::session

 private:
  void end_if_unsure(const Status& done) {
    if (done.is(Code::kOutcomeUnknown) || done.is(Code::kAborted)) end();
  }

  // A connection may die silently, but many pages may also share a slow link. So it grows as
  // needed.
  Duration transfer_time_ = 10s;
  static constexpr Duration kLongestTransferTime = 160s;
};

// Runs sessions while this node leads shard 0. Yields until the node stops.
void drive(Context& c);

// One for each kind of session. They return when it has ended, or when another must try again.
Status run_primary(Session& s);  // primary.cpp
Status run_standby(Session& s);  // standby.cpp

}  // namespace drumlin::site
