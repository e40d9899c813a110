// `drumlin admin audit verify`.
#include <fmt/format.h>

#include "audit/chain.h"
#include "cli/admin/tenants.h"
#include "cli/api_call.h"
#include "host/host.h"

namespace drumlin::cli {
namespace {

int report_audit(const schema::AuditVerification& verdict, bool as_json) {
  const bool intact = verdict.intact;
  if (as_json) {
    fmt::print("{}", schema::text_of(verdict));
  } else if (intact) {
    fmt::print("intact: seq {} to {}, last hash {}\n", verdict.first.value(), verdict.last.value(),
               verdict.hash.value());
  } else {
    fmt::print(stderr, "drumlin: {}: {}\n", verdict.file, verdict.problem);
  }
  return intact ? 0 : 1;
}

Status verify_file(const std::string& path, audit::Verifier& verifier) {
  DRUMLIN_ASSIGN(const auto file, host::open_file(path, OpenMode::kRead));
  std::string block(1U << 20U, '\0');
  for (uint64_t at = 0;;) {
    DRUMLIN_ASSIGN(const size_t got, file->read_at(at, block));
    if (got == 0 && at == 0) return {Code::kCorrupt, "the file has no lines"};
    if (got == 0) return verifier.end_file();
    if (at == 0 && block.starts_with("\x1f\x8b"))
      return {Code::kInvalidArgument, path + " is compressed: unpack it first"};
    DRUMLIN_TRY(verifier.read(std::string_view(block).substr(0, got)));
    at += got;
  }
}

}  // namespace

int run_audit_verify(const Settings& settings, bool as_json) {
  return run_client([&](Runtime& runtime) {
    const auto verdict = ask_node(runtime, settings, "GET", "/v1/audit/verify");
    return verdict.ok() ? report_audit(*verdict, as_json) : print_error(verdict.status());
  });
}

int run_audit_verify_files(const std::vector<std::string>& files, bool as_json) {
  audit::Verifier verifier;
  for (const std::string& path : files) {
    const Status verified = verify_file(path, verifier);
    if (verified.is(Code::kCorrupt))
      return report_audit({.file = path, .problem = verified.message()}, as_json);
    if (!verified.ok()) return print_error(verified);
  }
  return report_audit({files.back(), true, verifier.first(), verifier.position().sequence,
                       verifier.position().hash},
                      as_json);
}

}  // namespace drumlin::cli
