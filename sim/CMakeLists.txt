# The simulator: another runtime for the same nodes. sim/<part>/ holds the sources of a part; each
# part is a library of its own, drumlin_sim_<part>, included as "sim/<part>/<file>.h".
drumlin_room(
  NAME sim_runtime
  SOURCES
    runtime/chaos.cpp
    runtime/connection.cpp
    runtime/disk.cpp
    runtime/disk_calls.cpp
    runtime/file_image.cpp
    runtime/machine.cpp
    runtime/names.cpp
    runtime/net_stack.cpp
    runtime/network.cpp
    runtime/parked.cpp
    runtime/process.cpp
    runtime/reactors.cpp
    runtime/trace.cpp
    runtime/world.cpp
  DEPS base runtime observe)

# RocksDB in one thread. The linker options are the hooks of rocksdb/hooks.h: they bind whoever links this.
drumlin_room(
  NAME sim_rocksdb
  SOURCES rocksdb/env.cpp rocksdb/files.cpp rocksdb/hooks.cpp rocksdb/rocksdb.cpp
  DEPS base runtime kv/api kv/rocksdb sim_runtime
  LIBS RocksDB::rocksdb fmt::fmt)
foreach(symbol IN ITEMS
    pthread_cond_wait
    malloc_usable_size
    _Znam
    _ZdaPv
    _ZdaPvm
    _ZN7rocksdb6Random14GetTLSInstanceEv
    _ZN7rocksdb25SemiStructuredUniqueIdGen12GenerateNextEPmS1_
    _ZN7rocksdb6DBImpl26StartPeriodicTaskSchedulerEv)
  target_link_options(drumlin_sim_rocksdb INTERFACE LINKER:--wrap=${symbol})
endforeach()

drumlin_room(
  NAME sim_plan
  SOURCES plan/draw_faults.cpp plan/generate.cpp plan/plan_text.cpp plan/themes.cpp
  DEPS base placement
  LIBS fmt::fmt)

drumlin_room(
  NAME sim_schedule
  SOURCES schedule/rig.cpp
  DEPS base)

drumlin_room(
  NAME sim_consensus
  SOURCES consensus/cluster.cpp consensus/commands.cpp consensus/draw_schedule.cpp
          consensus/invariants.cpp consensus/naive_model.cpp consensus/schedule.cpp
  DEPS base raft sim_schedule)

drumlin_room(
  NAME sim_permits
  SOURCES permits/rig.cpp
  DEPS base runtime sim_runtime sim_schedule)

drumlin_room(
  NAME sim_bodies
  SOURCES bodies/commands.cpp bodies/draw.cpp bodies/interleaving.cpp bodies/model.cpp bodies/node.cpp
          bodies/reading.cpp bodies/recovery.cpp bodies/rig.cpp bodies/small_kv.cpp bodies/stage.cpp
  DEPS base runtime observe kv/api bodies/keys bodies/api bodies/kv bodies/apart bodies/file bodies/log
       sim_runtime sim_schedule)

drumlin_room(
  NAME sim_transactions
  SOURCES transactions/order.cpp transactions/rig.cpp transactions/stage.cpp
  DEPS base kv/api kv/memory txn shard sim_schedule)

# The rig of src/wal.
drumlin_room(
  NAME sim_log
  SOURCES log/draw.cpp log/identity.cpp log/log_audit.cpp log/log_model.cpp log/log_start.cpp
          log/log_user.cpp log/node.cpp log/rig.cpp log/votes.cpp log/words.cpp
  DEPS base runtime observe wal sim_runtime sim_schedule)

drumlin_room(
  NAME sim_check
  SOURCES check/access.cpp check/audit_checker.cpp check/clock_checker.cpp check/conditions.cpp
          check/history.cpp check/last_copies.cpp check/levels.cpp check/quota.cpp check/raft_checker.cpp
          check/service_checker.cpp check/states.cpp check/times.cpp
  DEPS base observe raft replica shard bodies/kv bodies/log sim_runtime
  LIBS fmt::fmt)

drumlin_room(
  NAME sim_referee
  SOURCES referee/judge.cpp referee/model.cpp referee/search.cpp referee/uploads.cpp
  DEPS base sim_check
  LIBS fmt::fmt)

drumlin_room(
  NAME sim_run
  SOURCES cluster/cluster.cpp run/aims.cpp run/commits.cpp run/entries.cpp run/faults.cpp
          run/names.cpp run/owed.cpp run/patience.cpp run/refusals.cpp run/run.cpp
          run/salvage_drill.cpp run/schedules.cpp run/swaps.cpp run/weather.cpp
          workload/access.cpp workload/large.cpp
          workload/conditional.cpp workload/keys.cpp workload/s3_client.cpp workload/slow_stream.cpp workload/tags.cpp
          workload/workload.cpp
          workload/bucket_model.cpp workload/curator.cpp
          workload/uploads.cpp workload/witness.cpp workload/witness_uploads.cpp workload/archive.cpp workload/bank.cpp
          workload/api_client.cpp workload/coins.cpp workload/ephemera.cpp workload/visitors.cpp workload/followers.cpp
    capture/backups.cpp capture/capture.cpp capture/consumers.cpp
          capture/follower.cpp capture/ledger.cpp
  DEPS
    backup base feed runtime observe raft wal kv/rocksdb shard replica salvage placement http auth node rpc sim_runtime
    sim_rocksdb
    sim_plan sim_check sim_bodies sim_consensus sim_log sim_permits sim_schedule sim_transactions
    sim_referee
  LIBS fmt::fmt Boost::json)

# The page of `explain`, with its parts as literals.
foreach(file IN ITEMS page.html style.css words.js data.js logs.js causes.js diagram.js schedule.js main.js)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS explain/page/${file})
  file(READ explain/page/${file} text)
  string(APPEND page_parts "      PagePart{\"${file}\", R\"~~~~(${text})~~~~\"},\n")
endforeach()
# The comment that begins a header and describes the commands of a rig.
foreach(file IN ITEMS raft=consensus/commands.h log=log/rig.h bodies=bodies/commands.h permits=permits/rig.h
        transactions=transactions/rig.h)
  string(REPLACE "=" ";" file "${file}")
  list(GET file 0 rig)
  list(GET file 1 file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} text)
  string(REGEX MATCH "^(//[^\n]*\n)+" text "${text}")
  string(REGEX REPLACE "(^|\n)// ?" "\\1" text "${text}")
  string(APPEND rig_commands "      PagePart{\"${rig}\", R\"~~~~(${text})~~~~\"},\n")
endforeach()
configure_file(explain/parts.cpp.in explain/parts.cpp @ONLY)
drumlin_room(
  NAME sim_explain
  SOURCES explain/page.cpp explain/recorder.cpp explain/schedule_recorder.cpp explain/words.cpp
          ${CMAKE_CURRENT_BINARY_DIR}/explain/parts.cpp
  DEPS base raft shard sim_consensus sim_run sim_plan sim_runtime
  LIBS fmt::fmt Boost::json)

# The names of what a campaign can reach, from all sources.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(known ${CMAKE_CURRENT_BINARY_DIR}/known)
add_custom_command(
  OUTPUT ${known}.cpp
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cli/known.py ${known}.cpp ${known}.d
  DEPENDS cli/known.py ${PROJECT_SOURCE_DIR}/tools/probes.py
  DEPFILE ${known}.d)

drumlin_room(
  NAME sim_cli
  SOURCES cli/bench_bugs.cpp cli/children.cpp cli/corpus.cpp cli/determinism.cpp cli/explain.cpp
          cli/mutant.cpp
          cli/plan_edits.cpp cli/reducer.cpp cli/shrink.cpp cli/campaign_page.cpp cli/causes.cpp
          cli/display.cpp cli/durations.cpp cli/interrupts.cpp cli/merge.cpp cli/steering.cpp
          cli/swarm.cpp
          cli/tally.cpp cli/vary.cpp ${CMAKE_CURRENT_BINARY_DIR}/known.cpp
  DEPS base placement sim_explain sim_runtime sim_run sim_plan
  LIBS fmt::fmt Boost::json)

add_executable(drumlin-sim cli/main.cpp)
set_target_properties(drumlin-sim PROPERTIES ENABLE_EXPORTS ON)  # for --mutant
target_link_libraries(drumlin-sim PRIVATE drumlin_sim_cli drumlin_sim_rocksdb CLI11::CLI11)
