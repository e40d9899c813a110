#include "cli/data/export_import.h"

#include <fmt/format.h>

#include "cli/api_call.h"
#include "cli/data/iam_import.h"
#include "cli/data/local_files.h"
#include "cli/data/long_command.h"
#include "cli/shell/units.h"
#include "host/host.h"
#include "minio/iam_export.h"
#include "transfer/archive/export.h"
#include "transfer/archive/import.h"
#include "transfer/mirror/mirror.h"

namespace drumlin::cli {
namespace {

struct OwnClients {
  transfer::Client s3;
  transfer::Client kv;
};

Result<std::unique_ptr<OwnClients>> own_clients(Runtime& runtime, const Settings& settings) {
  DRUMLIN_ASSIGN(const auto s3, own_remote(runtime, settings, transfer::Remote::Api::kS3));
  DRUMLIN_ASSIGN(const auto kv, own_remote(runtime, settings, transfer::Remote::Api::kKeyValue));
  return std::unique_ptr<OwnClients>(new OwnClients{{runtime, s3}, {runtime, kv}});
}

void print_totals(const char* verb, const transfer::Totals& totals) {
  print_notice(fmt::format("{} {} keys, {}, checksum {:08x}", verb, totals.keys,
                           format_bytes(totals.bytes), totals.checksum));
}

Status export_to_file(Runtime& runtime, const Settings& settings, const ExportCommand& command) {
  transfer::ExportOptions options;
  DRUMLIN_ASSIGN(options.buckets, transfer::parse_selections(command.buckets));
  DRUMLIN_ASSIGN(options.namespaces, transfer::parse_selections(command.namespaces));
  const bool lines =
      command.format.empty() ? command.output.ends_with(".jsonl") : command.format == "jsonl";
  options.format = lines ? transfer::Format::kJsonLines : transfer::Format::kTar;
  options.parallel = command.parallel;
  options.resume = command.resume;
  DRUMLIN_ASSIGN(const auto clients, own_clients(runtime, settings));
  const auto file = open_local_file(runtime, command.output,
                                    command.resume ? FileMode::kUpdate : FileMode::kCreate,
                                    /*allow_terminal=*/lines);
  if (file.is(Code::kAlreadyExists)) {
    return bad_input(command.output + " exists: remove it, or continue its export with --resume");
  }
  DRUMLIN_TRY(file.status());
  DRUMLIN_ASSIGN(const auto totals,
                 transfer::export_archive(clients->s3, clients->kv, options, **file));
  print_totals("exported", totals);
  return {};
}

Status import_from_file(Runtime& runtime, const Settings& settings, const ImportCommand& command,
                        transfer::ImportCounts& counts) {
  transfer::ImportOptions options;
  if (!command.into.empty()) {
    DRUMLIN_ASSIGN(const auto into, transfer::parse_selections({command.into}));
    options.into = into.front();
  }
  options.into_namespace = command.into_namespace;
  options.overwrite = command.overwrite;
  options.parallel = command.parallel;
  options.report = print_notice;
  DRUMLIN_ASSIGN(const auto clients, own_clients(runtime, settings));
  DRUMLIN_ASSIGN(const auto file, open_local_file(runtime, command.file, FileMode::kRead));
  transfer::ArchiveReader archive(*file);
  const Status status =
      transfer::import_archive(clients->s3, clients->kv, options, archive, counts);
  if (status.is(Code::kCorrupt)) {
    return status.with_suffix(". Repeat the import with a correct archive");
  }
  DRUMLIN_TRY(status);
  print_totals("read", archive.totals());
  if (counts.failed == 0) return {};
  return {Code::kFailedPrecondition, "some keys were not imported: see the lines above"};
}

Result<minio::Identities> read_identities(Runtime& runtime, const std::string& path,
                                          const transfer::Remote& source) {
  DRUMLIN_ASSIGN(const std::string archive, host::read_file(path));
  auto read =
      minio::read_iam_export(archive, source.credentials.access_key, runtime.clock().wall());
  if (read.ok()) return read;
  return bad_input(fmt::format("{}: {}. Create it with: mc admin cluster iam export ALIAS", path,
                               transfer::printable(read.status().message())));
}

Status import_from_server(Runtime& runtime, const Settings& settings, const ImportCommand& command,
                          Cancellation& signalled, transfer::MirrorCounts& counts,
                          size_t& lost_rights) {
  transfer::MirrorOptions options;
  DRUMLIN_ASSIGN(options.buckets, transfer::parse_selections(command.buckets));
  options.parallel = command.parallel;
  options.overwrite = command.overwrite;
  options.remove = command.remove;
  if (command.verify == "listing") options.verify = transfer::Depth::kListing;
  if (command.verify == "content") options.verify = transfer::Depth::kContent;
  if (command.follow) options.follow_until = &signalled;
  options.interval = std::chrono::seconds(command.interval_seconds);
  options.report = print_notice;
  DRUMLIN_ASSIGN(const auto clients, own_clients(runtime, settings));
  DRUMLIN_ASSIGN(const auto remote, other_remote(runtime, command.source));
  transfer::Client source(runtime, remote);
  DRUMLIN_ASSIGN(const auto file, open_local_file(runtime, command.state, FileMode::kUpdate));
  auto values = transfer::recover_journal(*file);
  if (!values.ok()) return values.status().with_context(command.state);
  transfer::Journal journal(runtime, *file, std::move(*values));
  options.has_users = !command.iam.empty();
  if (options.has_users) {
    DRUMLIN_ASSIGN(const auto identities, read_identities(runtime, command.iam, remote));
    DRUMLIN_TRY(import_identities(runtime, settings, identities.declaration, source.url(), journal,
                                  command.overwrite));
    for (const auto* const phrases : {&identities.notes, &identities.lost}) {
      for (const std::string& what : *phrases) {
        counts.not_copied.push_back(transfer::printable(what));
        if (command.follow) print_notice("not copied: " + counts.not_copied.back());
      }
    }
    lost_rights = identities.lost.size();
  }
  transfer::KmsKeys kms_keys(clients->s3, print_notice);
  return transfer::mirror({source, clients->s3, journal, kms_keys, options, counts});
}

}  // namespace

int run_export(const Settings& settings, const ExportCommand& command) {
  LongCommand task;
  task.run = [&](Runtime& runtime, Cancellation&) {
    return export_to_file(runtime, settings, command);
  };
  task.how_to_resume = "The archive is incomplete: --output FILE --resume continues it";
  return run_long_command(task);
}

int run_import(const Settings& settings, const ImportCommand& command) {
  transfer::ImportCounts counts;
  LongCommand task;
  task.run = [&](Runtime& runtime, Cancellation&) {
    return import_from_file(runtime, settings, command, counts);
  };
  task.progress = [&] {
    return fmt::format("{} written ({}), {} unchanged, {} skipped, {} failed", counts.written,
                       format_bytes(counts.bytes), counts.unchanged, counts.skipped, counts.failed);
  };
  task.how_to_resume = "Repeat the command to continue";
  return run_long_command(task);
}

int run_import_from_s3(const Settings& settings, const ImportCommand& command) {
  transfer::MirrorCounts counts;
  size_t lost_rights = 0;
  const Clock* clock = nullptr;
  LongCommand task;
  task.run = [&](Runtime& runtime, Cancellation& signalled) {
    clock = &runtime.clock();
    return import_from_server(runtime, settings, command, signalled, counts, lost_rights);
  };
  task.progress = [&] {
    return fmt::format("{} versions copied ({}), {} updated, {} deleted; {} keys compared{}",
                       counts.copied, format_bytes(counts.bytes), counts.updated, counts.removed,
                       counts.pass.keys,
                       counts.compared ? "; " + transfer::describe_lag(counts, clock->now()) : "");
  };
  task.how_to_resume = "Repeat the command to continue";
  task.handles_signal = command.follow;
  const int code = run_long_command(task);
  for (const std::string& what : counts.not_copied)
    print_notice("not copied: " + what);
  if (code == 0) {
    print_notice(fmt::format(
        "verified ({}): the target has all {} versions of {} keys, and {} other keys",
        command.verify, counts.pass.versions, counts.pass.keys, counts.pass.only_in_target));
  }
  if (code != 0 || lost_rights == 0) return code;
  return print_error({Code::kFailedPrecondition,
                      "some users have fewer rights than in MinIO: see the lines \"not copied\", "
                      "and give them what they need"});
}

}  // namespace drumlin::cli
