#include "cli/admin/apply.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "cli/api_call.h"
#include "cli/data/remotes.h"
#include "server/config/setup_file.h"

namespace drumlin::cli {
namespace {

constexpr int kInvalidFile = 2;
constexpr int kApplyAttempts = 6;

}  // namespace

Status apply_setup(Runtime& runtime, const Settings& settings, const setup::Declaration& wanted,
                   const setup::ApplyOptions& options) {
  DRUMLIN_ASSIGN(const transfer::Remote node,
                 own_remote(runtime, settings, transfer::Remote::Api::kKeyValue));
  client::ApiClient api(runtime, transfer::connector(runtime, node), node.basic_credentials());
  return setup::apply(api, wanted, options);
}

int run_admin_apply(const Settings& settings, const std::string& path, bool dry_run) {
  setup::Declaration wanted;
  if (const Status read = server::read_setup_file(path, wanted); !read.ok()) {
    print_error(read);
    return kInvalidFile;
  }
  return run_client([&](Runtime& runtime) {
    size_t changes = 0;
    const auto report = [&](const std::string& change) {
      ++changes;
      fmt::print("{}{}\n", dry_run ? "would " : "", change);
    };
    Backoff backoff(2s);
    for (int attempt = 1;; ++attempt) {
      const Status applied = apply_setup(runtime, settings, wanted, {dry_run, report});
      if (applied.ok()) break;
      if (dry_run || !applied.is(Code::kUnavailable) || attempt == kApplyAttempts)
        return print_error(applied);
      runtime.sleep_for(backoff.next()).ignore();
    }
    if (changes == 0) fmt::print("nothing to change\n");
    return 0;
  });
}

}  // namespace drumlin::cli
