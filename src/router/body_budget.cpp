#include "router/body_budget.h"

#include <algorithm>

#include "base/check.h"

#include "base/tenant.h"

namespace drumlin::router {
namespace {

uint64_t holder_of(uint64_t user) {
  const uint32_t tenant = tenant_of_user(user);
  return tenant == 0 ? user : first_user_of(tenant);
}

}  // namespace

BodyBudget::BodyBudget(size_t total, size_t share)
    : whole_(total), share_(std::min(share, total)) {}

BodyBudget::~BodyBudget() {
  DRUMLIN_CHECK(users() == 0, "bodies outlive their budget");
}

size_t BodyBudget::users() const {
  return shares_.with([](const Shares& shares) { return shares.size(); });
}

// `taken`: the bytes were taken from the share, and not only waited for.
void BodyBudget::leave(uint64_t user, size_t n, bool taken) {
  shares_.with([&](Shares& shares) {
    const auto share = shares.find(user);
    DRUMLIN_CHECK(share != shares.end() && share->second.in_use >= n, "user ", user);
    if (taken) share->second.bytes.release(n);
    share->second.in_use -= n;
    if (share->second.in_use == 0) shares.erase(share);
  });
}

Status BodyBudget::take(Runtime& runtime, uint64_t user, size_t n, Instant deadline) {
  if (n == 0) return {};
  user = holder_of(user);
  SharedSemaphore& share = *shares_.with([&](Shares& shares) {
    Share& own = shares.try_emplace(user, share_).first->second;
    own.in_use += n;
    return &own.bytes;
  });
  // Undoes the reservation on every exit but the last, also when the fiber ends while it waits.
  struct Taking {
    ~Taking() {
      if (!done) budget.leave(user, n, of_share);
    }
    BodyBudget& budget;
    uint64_t user = 0;
    size_t n = 0;
    bool of_share = false;
    bool done = false;
  } taking{*this, user, n};
  DRUMLIN_TRY(share.acquire(runtime, n, deadline));
  taking.of_share = true;
  DRUMLIN_TRY(whole_.acquire(runtime, n, deadline));
  taking.done = true;
  return {};
}

void BodyBudget::give_back(uint64_t user, size_t n) {
  if (n == 0) return;
  whole_.release(n);
  leave(holder_of(user), n, /*taken=*/true);
}

}  // namespace drumlin::router
