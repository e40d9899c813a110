find_package(Python3 REQUIRED COMPONENTS Interpreter)

drumlin_test(
  NAME sim_runtime_test
  SOURCES
    disk_test.cpp
    echo_test.cpp
    faults_test.cpp
    file_image_test.cpp
    holds_test.cpp
    machine_test.cpp
    network_test.cpp
    reactors_test.cpp
    trace_test.cpp
    world_test.cpp
  DEPS http sim/runtime)

drumlin_test(
  NAME sim_rocksdb_test
  SOURCES kv_crash_test.cpp rocksdb_test.cpp ../kv/values.cpp
  DEPS base runtime observe kv/api kv/rocksdb bodies/separated bodies/file bodies/log sim/runtime sim/rocksdb)

drumlin_test(
  NAME sim_node_test
  SOURCES node_crash_test.cpp
  DEPS base runtime raft wal kv/api bodies/kv shard replica node sim/runtime sim/rocksdb)

drumlin_test(
  NAME sim_settings_test
  SOURCES settings_test.cpp
  DEPS base runtime router node sim/runtime sim/rocksdb)

drumlin_test(
  NAME sim_growth_test
  SOURCES growth_test.cpp
  DEPS base runtime placement node sim/runtime sim/rocksdb)
# It takes minutes, so it has only the label of its part.
set_tests_properties(sim_growth_test PROPERTIES LABELS scenarios TIMEOUT 900)

drumlin_test(
  NAME sim_check_test
  SOURCES access_test.cpp advice_test.cpp audit_checker_test.cpp history_test.cpp quiescence_checker_test.cpp plan_test.cpp raft_checker_test.cpp
          register_checker_test.cpp script_test.cpp service_checker_test.cpp site_plan_test.cpp
  DEPS base observe raft shard sim/run sim/plan)

drumlin_test(
  NAME sim_schedule_test
  SOURCES rigs_test.cpp schedule_test.cpp
  DEPS base raft sim/rigs/raft sim/rigs/semaphore sim/plan sim/run sim/rocksdb)

drumlin_test(
  NAME sim_bodies_rig_test
  SOURCES bodies_rig_test.cpp
  DEPS base sim/rigs sim/rigs/bodies)

drumlin_test(
  NAME sim_transactions_rig_test
  SOURCES transactions_rig_test.cpp
  DEPS base shard sim/rigs sim/rigs/txn)

drumlin_test(
  NAME sim_routers_rig_test
  SOURCES routers_rig_test.cpp
  DEPS base sim/rigs sim/rigs/shards)

drumlin_test(
  NAME sim_requests_rig_test
  SOURCES requests_rig_test.cpp
  DEPS base sim/rigs sim/rigs/requests)

drumlin_test(
  NAME sim_log_rig_test
  SOURCES log_rig_test.cpp
  DEPS base sim/rigs sim/rigs/wal)

drumlin_test(
  NAME sim_linearizability_test
  SOURCES linearizability_test.cpp serializability_test.cpp upload_checker_test.cpp
  DEPS base sim/run)

drumlin_test(
  NAME sim_reducer_test
  SOURCES reducer_test.cpp
  DEPS sim/plan sim/cli)

drumlin_test(
  NAME sim_campaign_test
  SOURCES campaign_test.cpp edges_test.cpp
  DEPS sim/plan sim/cli)

# Label sim: drumlin-sim as a program. Those that run many seeds take every processor.
set(simulator $<TARGET_FILE:drumlin-sim>)
function(sim_test name)
  add_test(NAME sim_${name} COMMAND ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(sim_${name} PROPERTIES LABELS sim TIMEOUT 600 PROCESSORS 4
    ENVIRONMENT "DRUMLIN_SIM_BINARY=${simulator};PYTHONDONTWRITEBYTECODE=1")
endfunction()
set(venv_python ${PROJECT_SOURCE_DIR}/build/venv/bin/python)  # with PyYAML and Node.js
sim_test(cli ${venv_python} tests/sim/cli_test.py)
sim_test(explain ${venv_python} tests/sim/explain_test.py)
sim_test(play ${Python3_EXECUTABLE} tests/sim/play_test.py $<TARGET_FILE:drumlin>)
sim_test(written_plans ${Python3_EXECUTABLE} tests/sim/written_plans_test.py 30)
sim_test(play_page ${venv_python} tests/sim/play_page_test.py)
sim_test(seeds ${simulator} swarm --seeds 1001..1030)
sim_test(swarm ${Python3_EXECUTABLE} tests/sim/swarm_test.py ${simulator} 80)
sim_test(corpus ${Python3_EXECUTABLE} tests/sim/corpus_test.py ${simulator})
sim_test(stall ${Python3_EXECUTABLE} tests/sim/stall_test.py ${simulator})
sim_test(scenarios ${Python3_EXECUTABLE} tests/sim/scenarios_test.py ${simulator} 1)
sim_test(determinism ${simulator} check-determinism --seeds 1..4)
set_property(TEST sim_cli sim_explain sim_play_page APPEND PROPERTY LABELS venv)
set_tests_properties(sim_play_page PROPERTIES SKIP_RETURN_CODE 77)  # without Chromium
# These run one simulator at a time.
set_tests_properties(sim_cli sim_explain sim_play sim_play_page sim_stall sim_written_plans PROPERTIES PROCESSORS 2)
# Every run of continuous integration has these, but tools/test without options does not wait for them.
set_property(TEST sim_cli sim_corpus sim_play_page sim_scenarios sim_swarm APPEND PROPERTY LABELS slow)

# The long forms are parts of tools/test --all, which continuous integration runs in turn.
function(sim_part part name)
  sim_test(${name} ${ARGN})
  set_tests_properties(sim_${name} PROPERTIES LABELS "${part};drumlin-sim" TIMEOUT 1200)
endfunction()
sim_part(swarm swarm_long ${Python3_EXECUTABLE} tests/sim/swarm_test.py ${simulator} 400)
sim_part(swarm written_plans_long ${Python3_EXECUTABLE} tests/sim/written_plans_test.py 500)
sim_part(swarm corpus_all ${simulator} corpus verify)
sim_part(scenarios scenarios_long ${Python3_EXECUTABLE} tests/sim/scenarios_test.py ${simulator} 60)
# The tester tested: other mutants for each commit.
sim_part(mutants mutants ${PROJECT_SOURCE_DIR}/tools/mutants --build ${PROJECT_BINARY_DIR} --sample 4 --seeds 40)

# A campaign of schedules alone. Labelled as those of fuzz/.
add_test(NAME schedule_campaign COMMAND ${simulator} swarm --seeds 1..12 --set ops=0 --set schedules=2000
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(schedule_campaign PROPERTIES LABELS "fuzz;drumlin-sim" TIMEOUT 300 PROCESSORS 2)
