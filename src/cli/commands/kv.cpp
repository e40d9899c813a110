// The flags of `drumlin kv` and `drumlin watch`.
#include "cli/data/kv.h"

#include <cstdio>

#include "base/text/duration.h"
#include "cli/commands/commands.h"
#include "cli/data/lock.h"
#include "cli/data/watch.h"

namespace drumlin::cli {
namespace {

struct KvFlags {
  KvCommand command;
  std::string key;  // an explicit "" is an invalid key, not a missing one
  std::string value;
};

// Turns a duration into milliseconds, from `min_ms` to a hundred years. A number without a unit
// gets a warning, because it is milliseconds for some flags and seconds for others.
CLI::Validator duration_in_ms(const char* flag, uint64_t bare_unit_ms, uint64_t min_ms) {
  const auto convert = [flag, bare_unit_ms, min_ms](std::string& text) {
    constexpr uint64_t kMaxMs = 3'153'600'000'000;
    const auto ms = parse_duration_ms(text, bare_unit_ms);
    if (ms.value_or(0) > 0 && !parse_duration_ms(text, 0)) {
      std::fprintf(stderr, "drumlin: warning: %s %s has no unit, and means %s; write %s %s\n", flag,
                   text.c_str(), bare_unit_ms == 1 ? "milliseconds" : "seconds", flag,
                   format_duration_ms(*ms).c_str());
    }
    if (!ms || *ms < min_ms || *ms > kMaxMs) {
      return "give a duration such as 30s, 5m or 1h30m, from " + format_duration_ms(min_ms) +
             " to " + format_duration_ms(kMaxMs);
    }
    text = std::to_string(*ms);
    return std::string();
  };
  return {convert, ""};
}

constexpr const char* kLockHelp =
    "The command gets the fencing token in DRUMLIN_LOCK_TOKEN. If the lock is lost, its\n"
    "process group gets SIGTERM, and SIGKILL a fifth of --ttl later.\n\n"
    "Exit code: the command's; 75 if another client holds the lock; 76 if the lock was lost.\n\n"
    "Example:\n"
    "  drumlin kv lock jobs backup --no-wait -- ./backup.sh --full\n";

void add_lock(CLI::App& kv, Arguments& args, LockCommand& own) {
  CLI::App& lock = add_client_command(kv, "lock", "run a command while holding a lock", args);
  lock.footer(kLockHelp);
  add_argument(lock, "NAMESPACE", own.name, "an existing namespace");
  add_argument(lock, "KEY", own.key, "the name of the lock");
  lock.add_option("COMMAND", own.command, "after --: the program and its arguments")->type_name("");
  lock.add_option("--ttl", own.ttl_ms, "how long the lock outlasts a crash; default: 20s")
      ->transform(duration_in_ms("--ttl", 1, 1000))
      ->type_name("DURATION");
  CLI::Option* const timeout =
      lock.add_option("--timeout", own.timeout_ms, "wait at most this long for the lock")
          ->transform(duration_in_ms("--timeout", 1000, 0))
          ->type_name("DURATION");
  lock.add_flag_callback(
          "--no-wait", [&own] { own.timeout_ms = 0; }, "give up if another client holds the lock")
      ->excludes(timeout);
  set_action(lock, args, [&own, &args](const Settings& s) {
    if (!own.command.empty() || args.after_dashes.empty()) {
      std::fputs("drumlin: wanted: drumlin kv lock NAMESPACE KEY -- COMMAND [ARGUMENT ...]\n",
                 stderr);
      return kUsage;
    }
    own.command = args.after_dashes;
    return run_lock(s, own);
  });
}

void add_list_options(CLI::App& list, Arguments& args, KvCommand& own) {
  list.add_flag("--values", own.values, "include the values, as JSON Lines");
  list.add_flag("--json", args.json, "print JSON Lines with key, version, size and modified");
  list.add_flag("--consistent", own.consistent, "list a consistent snapshot of up to 10,000 keys");
  list.add_flag("--descending", own.descending, "begin with the last key");
  list.add_option("--after", own.after, "list only the keys that follow this one")
      ->type_name("KEY");
  list.add_option("--before", own.before, "list only the keys that precede this one")
      ->type_name("KEY");
  list.add_option("--delimiter", own.delimiter,
                  "group keys by their part up to the first TEXT after PREFIX, like folders")
      ->type_name("TEXT");
  list.add_option("--limit", own.limit, "print at most this many lines")
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  list.add_flag("--cursor", own.cursor,
                "print JSON Lines, ending with a cursor for `drumlin kv watch --after`");
}

void add_get_options(CLI::App& get, KvCommand& own) {
  get.get_option("KEY")->required();
  CLI::Option* const wait =
      get.add_option("--wait", own.wait_ms, "wait this long for the key to exist, such as 30s")
          ->transform(duration_in_ms("--wait", 1000, 0))
          ->type_name("DURATION");
  get.add_option("--changed-from", own.changed_from,
                 "wait until the key no longer has this version (see list --json)")
      ->check(refuse_empty_value)
      ->needs(wait)
      ->type_name("N");
}

constexpr const char* kKvExamples =
    "Examples:\n"
    "  drumlin kv create settings                  create a namespace\n"
    "  drumlin kv put settings color blue          write the value \"blue\" under the key "
    "\"color\"\n"
    "  drumlin kv put settings logo --file l.png   ... the content of a file\n"
    "  date | drumlin kv put settings started      ... standard input\n"
    "  drumlin kv put settings lock me --if-version 0  ... only if there is no such key\n"
    "  drumlin kv get settings color               print the value, without a newline\n"
    "  drumlin kv list settings                    print all keys\n"
    "  drumlin kv list settings users/ --values    keys that begin with \"users/\", as JSON with "
    "values\n"
    "  drumlin kv txn bank '{\"writes\": [{\"key\": \"a\", \"value\": \"1\"},\n"
    "      {\"key\": \"b\", \"value\": \"2\"}]}'          write both, or neither\n"
    "  drumlin kv watch settings --values          print the changes as they happen\n"
    "  drumlin kv add stats visits 1               add to a counter\n"
    "  drumlin kv lock jobs backup -- ./backup.sh  run a command while holding a lock\n"
    "  drumlin kv delete settings color            remove a key\n"
    "  drumlin kv delete settings                  remove the namespace, if it is empty\n";

void add_watch_cursor(CLI::App& watch, WatchCommand& own) {
  watch
      .add_option("--after", own.after, "begin after this cursor, which --json prints as \"next\"")
      ->type_name("CURSOR");
}

// `drumlin watch --kv`, with the arguments of `kv list`.
void add_kv_watch(CLI::App& kv, Arguments& args) {
  WatchCommand& own = args.make<WatchCommand>();
  std::string& prefix = args.make<std::string>();
  CLI::App& watch = add_json_command(kv, "watch", "print the changes of a namespace as they happen",
                                     args, [&](const Settings& s, bool json) {
                                       own.of_namespace = true;
                                       own.json = json;
                                       if (!prefix.empty()) own.what += "/" + prefix;
                                       return run_watch(s, own);
                                     });
  watch.footer(kKvExamples);
  add_argument(watch, "NAMESPACE", own.what, "an existing namespace");
  watch.add_option("PREFIX", prefix, "only the keys with this prefix")->type_name("");
  watch.add_flag("--values", own.values, "include the values");
  add_watch_cursor(watch, own);
}

// `kv` with its verbs.
void add_kv(CLI::App& app, Arguments& args, KvFlags& own) {
  CLI::App& kv = add_group(app, "kv", "read and write the key-value store");
  kv.footer(kKvExamples);
  const auto add = [&](const char* verb, const char* help, const char* key) -> CLI::App& {
    CLI::App& made = add_client_command(kv, verb, help, args);
    made.footer(kKvExamples);
    const bool all = std::string(verb) == "namespaces";
    made.add_option(all ? "PREFIX" : "NAMESPACE", own.command.name,
                    all ? "list only names with this prefix" : "lower-case letters, digits, - _ .")
        ->required(!all)
        ->type_name("");
    if (key != nullptr) made.add_option(key, own.key, "up to 1024 bytes")->type_name("");
    set_action(made, args, [&made, &args, &own, verb, key](const Settings& s) {
      KvCommand command = own.command;
      command.verb = verb;
      command.json = args.json;
      const CLI::Option* const value = made.get_option_no_throw("VALUE");
      if (key != nullptr && made.count(key) > 0) command.key = own.key;
      if (value != nullptr && value->count() > 0) command.value = own.value;
      return run_kv(s, command);
    });
    return made;
  };
  add_get_options(add("get", "print the exact bytes of a key's value", "KEY"), own.command);
  CLI::App& put = add("put", "write a value from the argument, a file, or standard input", "KEY");
  put.get_option("KEY")->required();
  CLI::Option* const value =
      put.add_option("VALUE", own.value, "up to 1 MiB; put -- before a value that begins with -")
          ->type_name("");
  put.add_option("--file", own.command.file, "take the value from this file")
      ->check(refuse_empty_value)
      ->type_name("FILE")
      ->excludes(value);
  CLI::App& counter = add("add", "add to a key's decimal number, and print the sum", "KEY");
  counter.get_option("KEY")->required();
  add_argument(counter, "VALUE", own.value, "such as 1, -5 or 0.25");
  for (CLI::App* const write : {&put, &counter}) {
    write->add_option("--ttl", own.command.ttl_ms, "time to live, such as 30s or 7d")
        ->transform(duration_in_ms("--ttl", 1, 1))
        ->type_name("DURATION");
  }
  for (const auto& [verb, help] :
       {std::pair("batch", "run independent operations, given as JSON; see docs/KEY_VALUE.md"),
        std::pair("txn", "run an atomic transaction, given as JSON; see docs/KEY_VALUE.md")}) {
    CLI::App& several = add(verb, help, nullptr);
    CLI::Option* const request =
        several.add_option("VALUE", own.value, "the request; default: standard input")
            ->type_name("");
    several.add_option("--file", own.command.file, "take the request from this file")
        ->check(refuse_empty_value)
        ->type_name("FILE")
        ->excludes(request);
  }
  CLI::App& txn = *kv.get_subcommand("txn");
  txn.add_flag("--explain", own.command.explain,
               "wait for all steps of the commit, and print each shard's request and reply");
  txn.add_flag("--json", args.json, "with --explain: print the API's JSON response");
  CLI::App& remove = add("delete", "delete a key; without KEY, delete an empty namespace", "KEY");
  for (CLI::App* const write : {&put, &remove}) {
    write
        ->add_option("--if-version", own.command.if_version,
                     "require this version of the key (see list --json); 0: the key must not exist")
        ->check(refuse_empty_value)
        ->needs(write->get_option("KEY"))
        ->type_name("N");
  }
  remove
      .add_option_function<std::string>(
          "--prefix", [&own](const std::string& prefix) { own.command.prefix = prefix; },
          "delete all keys that begin with this, and print their number")
      ->excludes(remove.get_option("KEY"))
      ->type_name("PREFIX");
  add_list_options(add("list", "print the keys of a namespace in order, one per line", "PREFIX"),
                   args, own.command);
  add_kv_watch(kv, args);
  add_lock(kv, args, args.make<LockCommand>());
  add("create", "create a namespace", nullptr)
      .add_option("--partitions", own.command.partitions,
                  "number of shards that hold its keys; 1 keeps them together")
      ->check(CLI::IsMember({1, 4, 16, 64, 256}))
      ->type_name("N");
  add("namespaces", "list namespaces and their sizes", nullptr)
      .add_flag("--json", args.json, "print JSON Lines");
}

void add_watch(CLI::App& app, Arguments& args, WatchCommand& own) {
  CLI::App& watch =
      add_json_command(app, "watch", "print the changes of a bucket or namespace as they happen",
                       args, [&](const Settings& s, bool json) {
                         own.json = json;
                         return run_watch(s, own);
                       });
  add_argument(watch, "BUCKET", own.what,
               "BUCKET, or BUCKET/PREFIX for only the keys with that prefix");
  CLI::Option* const kv =
      watch.add_flag("--kv", own.of_namespace, "watch a key-value namespace instead of a bucket");
  watch.add_flag("--values", own.values, "include the values")->needs(kv);
  add_watch_cursor(watch, own);
}

}  // namespace

void add_kv_commands(CLI::App& app, Arguments& args) {
  add_kv(app, args, args.make<KvFlags>());
  add_watch(app, args, args.make<WatchCommand>());
}

}  // namespace drumlin::cli
