# The simulator: another runtime for the same nodes. Its files are included as "sim/<folder>/<file>.h".
drumlin_room(NAME sim/runtime FOLDERS runtime DEPS base runtime observe)

# RocksDB in one thread. The linker options are the hooks of rocksdb/hooks.h: they bind whoever links this.
drumlin_room(
  NAME sim/rocksdb FOLDERS rocksdb
  DEPS base runtime kv/api kv/rocksdb sim/runtime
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

# The switch for the rules that lessons leave out. Only drumlin-sim links the product's files that obey it.
drumlin_room(NAME sim/rules COLD FOLDERS rules DEPS base)

drumlin_room(NAME sim/plan COLD FOLDERS plan DEPS base placement LIBS fmt::fmt)

# Rigs: one part of a node alone.
drumlin_room(NAME sim/rigs FOLDERS rigs EXCEPT rigs/*/* DEPS base)
drumlin_room(NAME sim/rigs/raft FOLDERS rigs/raft DEPS base raft sim/rigs)
drumlin_room(NAME sim/rigs/disks FOLDERS rigs/disks DEPS base membership placement raft replica sim/rigs/raft)
drumlin_room(NAME sim/rigs/semaphore FOLDERS rigs/semaphore DEPS base runtime sim/runtime sim/rigs)
drumlin_room(NAME sim/rigs/txn FOLDERS rigs/txn DEPS base kv/api kv/memory txn shard sim/rigs)
drumlin_room(
  NAME sim/rigs/shards FOLDERS rigs/shards
  DEPS base runtime observe auth backup feed kv/api kv/memory lifecycle placement replica router rpc shard store sim/rigs
  LIBS fmt::fmt)
drumlin_room(
  NAME sim/rigs/requests COLD FOLDERS rigs/requests
  DEPS base runtime observe api auth http s3 sim/rigs sim/rigs/shards
  LIBS fmt::fmt)
drumlin_room(NAME sim/rigs/wal FOLDERS rigs/wal DEPS base runtime observe wal sim/runtime sim/rigs)
drumlin_room(
  NAME sim/rigs/bodies FOLDERS rigs/bodies
  DEPS base runtime observe kv/api bodies/keys bodies/api bodies/kv bodies/separated bodies/file bodies/log
       sim/runtime sim/rigs)

# A whole cluster with its clients, faults and checkers.
drumlin_room(
  NAME sim/run COLD FOLDERS check cluster faults oracle run script sites workload
  DEPS api audit backup base coding drives feed runtime observe raft wal kv/rocksdb bodies/kv bodies/log shard replica salvage placement
       http auth membership node node/config rpc tls transfer xml sim/runtime sim/rocksdb sim/plan sim/rules sim/rigs sim/rigs/bodies sim/rigs/raft sim/rigs/semaphore
       sim/rigs/requests sim/rigs/shards sim/rigs/txn sim/rigs/wal
  LIBS fmt::fmt Boost::json)
drumlin_version_text(drumlin_sim_version sim/run)
target_link_libraries(drumlin_sim_run PUBLIC drumlin_sim_version_text)

# The pages of `explain` and `play`, with their parts as literals.
file(GLOB files CONFIGURE_DEPENDS explain/page/* cli/play/page/*)
list(FILTER files INCLUDE REGEX "/[a-z_]+\\.(html|css|js)$")
foreach(file IN LISTS files)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} text)
  get_filename_component(name ${file} NAME)
  string(APPEND page_parts "      PagePart{\"${name}\", R\"~~~~(${text})~~~~\"},\n")
endforeach()
# The comment that begins a header and describes the commands of a rig.
foreach(file IN ITEMS raft=rigs/raft/commands.h log=rigs/wal/rig.h bodies=rigs/bodies/commands.h permits=rigs/semaphore/rig.h
        transactions=rigs/txn/rig.h routers=rigs/shards/rig.h requests=rigs/requests/rig.h)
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
  NAME sim/explain COLD FOLDERS explain
  GENERATED ${CMAKE_CURRENT_BINARY_DIR}/explain/parts.cpp
  DEPS base node raft router shard sim/rigs/raft sim/run sim/plan sim/runtime
  LIBS fmt::fmt Boost::json)

# The names of what a campaign can reach, from all sources.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(known ${CMAKE_CURRENT_BINARY_DIR}/known)
add_custom_command(
  OUTPUT ${known}.cpp
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cli/known.py ${known}.cpp ${known}.d
  DEPENDS cli/known.py ${PROJECT_SOURCE_DIR}/tools/probes.py
  DEPFILE ${known}.d)

# The plans that some seeds vary, as literals: a seed's run must not depend on the working directory.
file(GLOB files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/edges/*.plan)
foreach(file IN LISTS files)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} text)
  string(APPEND edge_plans "      R\"~~~~(${text})~~~~\",\n")
endforeach()
configure_file(cli/edges/texts.cpp.in edge_plan_texts.cpp @ONLY)

# The lessons, with the functions that they quote.
set(lessons ${CMAKE_CURRENT_BINARY_DIR}/lessons)
file(GLOB files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/lessons/*.plan)
add_custom_command(
  OUTPUT ${lessons}.cpp
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cli/play/embed_lessons.py
          ${lessons}.cpp ${lessons}.d ${files}
  DEPENDS cli/play/embed_lessons.py ${files}
  DEPFILE ${lessons}.d)

drumlin_room(
  NAME sim/cli COLD FOLDERS cli EXCEPT cli/main.cpp
  GENERATED ${CMAKE_CURRENT_BINARY_DIR}/known.cpp ${CMAKE_CURRENT_BINARY_DIR}/edge_plan_texts.cpp
            ${lessons}.cpp
  DEPS base http observe placement sim/explain sim/runtime sim/run sim/plan
  LIBS fmt::fmt Boost::json)

# Objects with counters come first: of an inline function the linker keeps the first copy.
get_property(counted GLOBAL PROPERTY DRUMLIN_COUNTED_OBJECTS)
get_property(with_rule_switches GLOBAL PROPERTY DRUMLIN_RULE_OBJECTS)
add_executable(drumlin-sim cli/main.cpp ${counted} ${with_rule_switches})
set_target_properties(drumlin-sim PROPERTIES ENABLE_EXPORTS ON)  # for --mutant
target_compile_options(drumlin-sim PRIVATE ${DRUMLIN_COLD_FLAGS})
target_link_libraries(drumlin-sim
  PRIVATE drumlin_sim_cli drumlin_sim_rocksdb processor_check CLI11::CLI11)
# As in the daemon. Sanitizers bring their own allocator.
if(NOT DRUMLIN_SANITIZE)
  target_link_libraries(drumlin-sim PRIVATE ${DRUMLIN_JEMALLOC})
endif()
