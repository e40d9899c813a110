#include "sim/faults/uneven/recreation.h"

#include <fmt/format.h>

#include <string>

#include "sim/workload/bucket_model.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/names.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {

// Gives up at the first request whose outcome is unknown, as that may take effect at any time.
class Recreation::Client {
 public:
  Client(Recreation& owner, Runtime& runtime, const Fault& fault, uint32_t number)
      : owner_(owner),
        cluster_(owner.cluster_),
        runtime_(runtime),
        fault_(fault),
        name_(fmt::format("phoenix-{}", number)),
        object_(fmt::format("/{}/object", name_)),
        access_key_(fmt::format("PHOENIX{}", number)),
        unchecked_({}, false),
        s3_(runtime, unchecked_, 0),
        other_(fault.a) {}

  void run() {
    const bool was_public = fault_.at_ms % 2 == 0;
    next_node();
    if (!create(kFormer, was_public)) return;
    pause(1s);
    // The node learns both.
    if (!persist([this] { return list_as_user(kFormer); }).ok()) return;
    persist([this] { return read_anonymously(); });
    if (owner_.ended_) return;
    hide_node();
    const bool recreated = remove() && create(kPresent, !was_public);
    const Instant created = runtime_.clock().now();
    if (fault_.b != 0) strike({0, FaultKind::kHeal});
    if (!recreated) return;
    owner_.world_.counters().effective("recreate");
    const S3Answer read = persist([this] { return read_anonymously(); });
    check(read, was_public ? read.status == 403 : read.ok() && read.body == kPresent,
          "an anonymous read");
    runtime_.sleep_until(created + 1100ms).ignore();
    const S3Answer former = list_as_user(kFormer);
    check(former, former.status == 403, "a request with the former secret");
    const S3Answer present = list_as_user(kPresent);
    check(present, present.ok(), "a request with the present secret");
  }

 private:
  // Each is the object's body and the user's secret in one life.
  static constexpr std::string_view kFormer = "of-the-former-life";
  static constexpr std::string_view kPresent = "of-the-present-life";

  void pause(Duration time) { runtime_.sleep_for(time).ignore(); }

  void strike(const Fault& fault) {
    owner_.world_.at(owner_.world_.now(), [&owner = owner_, fault] {
      if (!owner.ended_) owner.strike_(fault);
    });
    pause(1ms);
  }

  void hide_node() {
    constexpr int64_t kPauseMs = 3000;
    strike(fault_.b == 0 ? Fault{0, FaultKind::kPause, fault_.a, kPauseMs}
                         : Fault{0, FaultKind::kPartition, 1U << (fault_.a - 1)});
    pause(1500ms);  // a request to a leader that has just gone would have an unknown outcome
  }

  void next_node() {
    other_ = 1 + other_ % cluster_.nodes();
    if (other_ == fault_.a) other_ = 1 + other_ % cluster_.nodes();
  }

  // Repeats a request while it has had no effect.
  S3Answer persist(const std::function<S3Answer()>& request) {
    constexpr int kMaxAttempts = 20;
    for (int attempt = 1;; ++attempt) {
      S3Answer answer = request();
      if (!worth_another_node(answer) || attempt == kMaxAttempts) return answer;
      next_node();
      pause(kPause);
    }
  }
  bool change(const std::function<S3Answer()>& request) { return persist(request).ok(); }
  bool change_s3(std::string_view method, const std::string& target, std::string_view body = {}) {
    return change([&] {
      return body.empty() ? s3_.call(cluster_.s3(other_), method, target)
                          : s3_.put(cluster_.s3(other_), target, body, name_, Encoding::kSigned);
    });
  }
  bool change_api(std::string_view method, const std::string& target, std::string_view body = {}) {
    return change([&] { return s3_.api(cluster_.api(other_), method, target, body); });
  }

  bool create(std::string_view life, bool is_public) {
    const std::string policy =
        BucketModel::document(BucketModel::kPolicy, is_public ? "all" : "tagged", name_);
    return change_s3("PUT", "/" + name_) && change_s3("PUT", "/" + name_ + "?policy", policy) &&
           change_s3("PUT", object_, life) &&
           change_api("POST", "/v1/users", fmt::format(R"({{"name":"{}"}})", name_)) &&
           change_api("POST", fmt::format("/v1/users/{}/keys", name_),
                      fmt::format(R"({{"access_key":"{}","secret_key":"{}"}})", access_key_, life));
  }

  bool remove() {
    return change_s3("DELETE", object_) && change_s3("DELETE", "/" + name_) &&
           change_api("DELETE", "/v1/users/" + name_);
  }

  S3Answer read_anonymously() { return s3_.get_anonymously(cluster_.s3(fault_.a), object_); }

  S3Answer list_as_user(std::string_view secret) {
    const auth::Credentials root = std::exchange(s3_.keys, {access_key_, std::string(secret)});
    S3Answer answer = s3_.call(cluster_.s3(fault_.a), "GET", "/");
    s3_.keys = root;
    return answer;
  }

  void check(const S3Answer& answer, bool right, std::string_view what) {
    if (answer.status == 0 || answer.status >= 500 || too_skewed(answer)) return;
    cluster_.verdict().evaluated("recreated");
    if (right) return;
    cluster_.verdict().safety(
        "recreated",
        fmt::format("after {} was deleted and made again, node {} answered {} with {} {}", name_,
                    fault_.a, what, answer.status, answer.body));
  }

  Recreation& owner_;
  Cluster& cluster_;
  Runtime& runtime_;
  const Fault fault_;
  const std::string name_;  // of the bucket and of the user
  const std::string object_;
  const std::string access_key_;
  CallRecorder unchecked_;
  S3Client s3_;
  uint32_t other_;  // the node that gets the changes
};

void Recreation::begin(const Fault& fault) {
  world_.counters().injected("recreate");
  if (cluster_.nodes() < 2) return;
  ++busy_;
  Runtime& runtime = world_.client_runtime("phoenix");
  runtime.spawn("phoenix", [this, &runtime, fault, number = begun_++] {
    Client(*this, runtime, fault, number).run();
    --busy_;
  });
}

}  // namespace drumlin::sim
