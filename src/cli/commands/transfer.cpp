// The flags of `drumlin export` and `drumlin import`.
#include "cli/commands/commands.h"

#include <memory>

#include "cli/data/export_import.h"

namespace drumlin::cli {
namespace {

constexpr const char* kExportExamples =
    "Examples:\n"
    "  drumlin export --output all.tar               all buckets and namespaces\n"
    "  drumlin export photos/2026/ | zstd > p.tar.zst\n"
    "  drumlin export --kv settings --format jsonl\n";

constexpr const char* kImportExamples =
    "Examples:\n"
    "  drumlin import all.tar\n"
    "  tar -c -C site . | drumlin import --into www\n"
    "  AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=... \\\n"
    "    drumlin import --from-s3 http://minio:9000 --follow --delete\n";

CLI::Option* add_source_flags(CLI::App& command, ImportCommand& own) {
  CLI::Option* const from =
      add_remote_flags(command, "--from-s3", "copy buckets from this S3 server", own.source);
  command.add_option("--bucket", own.buckets, "include only this bucket; can be repeated")
      ->type_name("NAME[/PREFIX]")
      ->needs(from);
  command
      .add_option("--state", own.state,
                  "the file that records what was copied; default: " + own.state)
      ->type_name("FILE")
      ->needs(from);
  command
      .add_option("--iam", own.iam,
                  "also create the users, keys, groups and policies in this archive of `mc admin "
                  "cluster iam export`")
      ->check(refuse_empty_value)
      ->type_name("FILE")
      ->needs(from);
  command.add_flag("--delete", own.remove, "delete copies whose original was deleted")->needs(from);
  command.add_option("--verify", own.verify, "what is compared at the end; default: metadata")
      ->check(CLI::IsMember({"listing", "metadata", "content"}))
      ->needs(from);
  CLI::Option* const follow =
      command.add_flag("--follow", own.follow, "copy changes until SIGINT or SIGTERM, then verify")
          ->needs(from);
  command
      .add_option("--interval", own.interval_seconds,
                  "time between comparisons of listings; default: 30s")
      ->type_name("DURATION")
      ->transform(duration_in_seconds(1, 86400))
      ->needs(follow);
  return from;
}

void add_parallel_flag(CLI::App& command, size_t& parallel) {
  command
      .add_option("--parallel", parallel,
                  "keys copied concurrently; default: " + std::to_string(parallel))
      ->type_name("N")
      ->check(CLI::Range(1, 256).description(""));
}

CommandAction declare_export(CLI::App& command) {
  const auto own = std::make_shared<ExportCommand>();
  command.footer(kExportExamples);
  command
      .add_option("BUCKET", own->buckets,
                  "NAME or NAME/PREFIX; without BUCKET and --kv, export everything")
      ->type_name("");
  command.add_option("--kv", own->namespaces, "a namespace of the key-value API; can be repeated")
      ->type_name("NAME[/PREFIX]")
      ->allow_extra_args(false);
  CLI::Option* const output =
      command
          .add_option("-o,--output", own->output, "the archive to write; default: standard output")
          ->type_name("FILE");
  command.add_option("--format", own->format, "default: tar, or jsonl for a file *.jsonl")
      ->check(CLI::IsMember({"tar", "jsonl"}));
  command.add_flag("--resume", own->resume, "continue an interrupted export")->needs(output);
  add_parallel_flag(command, own->parallel);
  return [own](const Settings& settings) { return run_export(settings, *own); };
}

CommandAction declare_import(CLI::App& command) {
  const auto own = std::make_shared<ImportCommand>();
  command.footer(kImportExamples);
  CLI::Option* const file =
      command.add_option("FILE", own->file, "tar or JSON Lines; default: standard input")
          ->type_name("");
  CLI::Option* const into =
      command
          .add_option("--into", own->into, "the bucket for all keys; default: as in the archive")
          ->check(refuse_empty_value)
          ->type_name("NAME[/PREFIX]");
  command.add_flag("--kv", own->into_namespace, "--into names a namespace of the key-value API")
      ->needs(into);
  command.add_flag("--overwrite", own->overwrite, "replace existing data that differs");
  add_parallel_flag(command, own->parallel);
  const CLI::Option* const from = add_source_flags(command, *own)->excludes(file)->excludes(into);
  return [own, from](const Settings& settings) {
    return from->count() > 0 ? run_import_from_s3(settings, *own) : run_import(settings, *own);
  };
}

}  // namespace

CLI::Option* add_remote_flags(CLI::App& command, const char* name, const char* help,
                              RemoteFlags& flags) {
  CLI::Option* const url = command.add_option(name, flags.url, help)->type_name("ENDPOINT");
  command.add_option("--s3-region", flags.region, "the region of that server")
      ->type_name("NAME")
      ->needs(url);
  command.add_option("--s3-ca", flags.ca_file, "PEM file with the issuer of its certificate")
      ->type_name("FILE")
      ->needs(url);
  return url;
}

void add_transfer_commands(CLI::App& app, Arguments& args) {
  CLI::App& out =
      add_client_command(app, "export", "write buckets and namespaces as tar or JSON Lines", args);
  set_action(out, args, declare_export(out));
  CLI::App& in = add_client_command(
      app, "import", "read an archive, or copy buckets from another S3 server", args);
  set_action(in, args, declare_import(in));
}

}  // namespace drumlin::cli
