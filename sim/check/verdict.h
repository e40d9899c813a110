// Verdict: the violations that the checkers find in a run. Only the first one counts, since later
// ones are often its consequences.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace drumlin::sim {

enum class Class : uint8_t { kNone, kSafety, kLiveness, kCrash };

class Verdict {
 public:
  Verdict() = default;
  // A view of `whole` for the checkers of one part, whose violations begin with `prefix`.
  Verdict(const Verdict& whole, std::string prefix)
      : findings_(whole.findings_), prefix_(std::move(prefix)) {}

  // `what` describes the violation, with its numbers.
  void safety(const std::string& checker, const std::string& what) {
    violate(Class::kSafety, checker, what);
  }
  void liveness(const std::string& checker, const std::string& what) {
    violate(Class::kLiveness, checker, what);
  }
  void crash(const std::string& what) { violate(Class::kCrash, "halt", what); }

  // Called at the first violation, right after it was found.
  void on_violation(std::function<void()> callback) {
    findings_->on_violation = std::move(callback);
  }

  // Counts every evaluation for the report, which shows checkers that never ran.
  void evaluated(const std::string& checker, uint64_t n = 1) {
    findings_->evaluations[checker] += n;
  }

  bool violated() const { return kind() != Class::kNone; }
  Class kind() const { return findings_->kind; }
  const std::string& checker() const { return findings_->checker; }
  const std::string& what() const { return findings_->what; }
  const std::map<std::string, uint64_t>& evaluations() const { return findings_->evaluations; }

 private:
  struct Findings {
    Class kind = Class::kNone;
    std::string checker;
    std::string what;
    std::map<std::string, uint64_t> evaluations;
    std::function<void()> on_violation;
  };

  void violate(Class kind, const std::string& checker, const std::string& what) {
    if (violated()) return;
    findings_->kind = kind;
    findings_->checker = checker;
    findings_->what = prefix_ + what;
    if (findings_->on_violation) findings_->on_violation();
  }

  std::shared_ptr<Findings> findings_ = std::make_shared<Findings>();
  std::string prefix_;
};

}  // namespace drumlin::sim
