#include "identity/rate_limits.h"

#include <algorithm>
#include <array>

#include "base/tenant.h"

namespace drumlin::identity {
namespace {

// Transfers are slowed down from kBurst on, and new requests refused from here on. The gap lets a
// client that uses its whole rate still begin its next request.
constexpr Duration kMaxByteDebt = 3 * RateLimits::kBurst;
constexpr Duration kStopCheck = 200ms;
constexpr size_t kAccountsBeforeCleaning = 4096;

}  // namespace

void RateLimits::Limit::set_rate(uint64_t rate) {
  if (rate != per_s) *this = {rate};
}

Instant RateLimits::Limit::paid_after(uint64_t amount, Instant now) const {
  if (per_s == 0) return now;
  const std::chrono::duration<double> cost(static_cast<double>(amount) /
                                           static_cast<double>(per_s));
  return std::max(paid, now) + std::chrono::duration_cast<Duration>(cost);
}

RateLimits::RateLimits(observe::Metrics& metrics)
    : refusals_(metrics.counter("drumlin_rate_refusals_total",
                                "Requests refused because of the rate of a user or tenant")) {}

// A refused request costs nothing, so a user above its own limit leaves its tenant's to the others.
bool RateLimits::take_request(const Payer& payer, Instant now) {
  return accounts_.with([&](Accounts& accounts) {
    if (accounts.size() > kAccountsBeforeCleaning) {
      std::erase_if(accounts, [now](const auto& each) {
        return std::max(each.second.requests.paid, each.second.bytes.paid) < now;
      });
    }
    const std::array<std::pair<Account*, auth::Rates>, 2> both = {
        {{&accounts[payer.user], payer.own},
         {&accounts[first_user_of(tenant_of_user(payer.user))], payer.tenant}}};
    for (const auto& [account, rates] : both) {
      account->requests.set_rate(rates.requests);
      account->bytes.set_rate(rates.bytes);
      if (account->requests.paid_after(1, now) > now + kBurst) return false;
      if (account->bytes.paid > now + kMaxByteDebt) return false;
    }
    for (const auto& [account, rates] : both)
      account->requests.paid = account->requests.paid_after(1, now);
    return true;
  });
}

Instant RateLimits::take_bytes(const Payer& payer, size_t bytes, Instant now) {
  return accounts_.with([&](Accounts& accounts) {
    Instant due = now;
    const auto take = [&](uint64_t holder, uint64_t per_s) {
      if (per_s == 0) return;
      // An account that exists has the rate of the latest request, which may be newer.
      Limit& limit = accounts.try_emplace(holder, Account{{}, {per_s}}).first->second.bytes;
      due = std::max(due, limit.paid - kBurst);
      limit.paid = limit.paid_after(bytes, now);
    };
    take(payer.user, payer.own.bytes);
    take(first_user_of(tenant_of_user(payer.user)), payer.tenant.bytes);
    return due;
  });
}

bool RateLimits::admit_limited(Runtime& runtime, const auth::Principal& who,
                               http::Exchange& exchange) {
  const Payer payer{who.user, who.own_rates, who.tenant_rates};
  if (!take_request(payer, runtime.clock().now())) {
    runtime.probe("rates.refused");
    refusals_.Increment();
    runtime.sleep_for(kRefusalDelay).ignore();
    return false;
  }
  if (payer.own.bytes == 0 && payer.tenant.bytes == 0) return true;
  exchange.meter_bodies([this, &runtime, &exchange, payer](size_t bytes) {
    const Instant due = take_bytes(payer, bytes, runtime.clock().now());
    while (runtime.clock().now() < due && !exchange.stopping())
      runtime.sleep_until(std::min(due, after(runtime.clock(), kStopCheck))).ignore();
  });
  return true;
}

}  // namespace drumlin::identity
