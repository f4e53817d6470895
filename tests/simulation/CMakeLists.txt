qo_fail_on_warnings()

# The store without its RocksDB part, with small limits (src/store/bounds.h).
set(src "${PROJECT_SOURCE_DIR}/src")
get_target_property(store qo_store SOURCES)
list(FILTER store EXCLUDE REGEX "^rocks/")
list(TRANSFORM store PREPEND "${src}/store/")
add_library(qo_store_small STATIC ${store})
target_compile_definitions(qo_store_small PUBLIC QO_SMALL_BOUNDS)
target_include_directories(qo_store_small PUBLIC "${src}/store" "${src}/store/include")
target_link_libraries(qo_store_small PUBLIC qo_common PRIVATE qo_machine qo_flags)

# The module that sends a node's state to another member. It uses the small limits too.
get_target_property(rebuild qo_rebuild SOURCES)
list(FILTER rebuild INCLUDE REGEX "\\.c$")
list(TRANSFORM rebuild PREPEND "${src}/rebuild/")
add_library(qo_rebuild_small STATIC ${rebuild})
target_include_directories(qo_rebuild_small PUBLIC "${src}/rebuild" "${src}/rebuild/include")
target_link_libraries(qo_rebuild_small PUBLIC qo_store_small qo_consensus qo_common PRIVATE qo_flags)

# The search of queues, with small limits (src/queues/bounds.h).
get_target_property(queues qo_queues SOURCES)
list(FILTER queues INCLUDE REGEX "\\.c$")
list(TRANSFORM queues PREPEND "${src}/queues/")
add_library(qo_queues_small STATIC ${queues})
target_include_directories(qo_queues_small PUBLIC "${src}/queues/include")
target_link_libraries(qo_queues_small PUBLIC qo_apply qo_store_small qo_machine qo_common PRIVATE qo_flags)

# The request handling of the server, with the handlers of takes, leases and feeds. node/ replaces the
# parts that use sockets and threads.
set(server
    node.c consumers/commands.c consumers/definition.c consumers/included.c consumers/leases.c
    feed/events.c feed/feeds.c orders/matching.c orders/owned.c orders/preview.c orders/writes.c
    requests/closed.c requests/owner_view.c
    queues/queue.c queues/taken.c queues/taker.c queues/takes.c
    requests/audit.c requests/dispatch.c requests/guard.c requests/metrics.c
    requests/read_job.c requests/reading.c requests/records.c requests/request.c requests/wait.c
    requests/writes.c sessions/identity.c sessions/level_check.c)
list(TRANSFORM server PREPEND src/server/ OUTPUT_VARIABLE simulated)
list(TRANSFORM server PREPEND "${src}/server/")
add_library(qo_server_small STATIC ${server})
target_compile_options(qo_server_small PRIVATE -include "${CMAKE_CURRENT_SOURCE_DIR}/node/small_limits.h")
target_include_directories(qo_server_small PUBLIC "${src}/server")
target_link_libraries(qo_server_small PUBLIC
    qo_queues_small qo_render qo_wire qo_engine qo_consumers qo_apply qo_feed qo_consensus qo_tls
    qo_store_small qo_machine qo_common PkgConfig::UV PRIVATE qo_flags)

# The simulator (README.md). The linker takes a symbol from the first object that has it: fatal.c
# replaces common/assert.c, and media/media.c replaces RocksDB and the file system.
add_library(qo_simulation OBJECT
    clients.c commands.c events.c fatal.c ground.c main.c member.c member_install.c run.c server.c
    story.c stream.c
    checks/acks.c checks/elections.c checks/lines.c checks/model.c checks/model_source.c
    checks/roles.c checks/truth.c
    distance/distance.c
    faults/changes.c faults/cuts.c faults/network.c faults/scenes.c faults/upgrade.c faults/weather.c
    faults/jumps.c faults/wrong.c
    jobs/coverage.c jobs/definitions.c jobs/jobs.c jobs/naive.c jobs/oracle.c jobs/searches.c jobs/workers.c
    jobs/writes.c
    ledger/auditor.c ledger/bookkeepers.c ledger/books.c ledger/counts.c ledger/ledger.c ledger/machines.c
    ledger/observer.c ledger/traffic.c
    media/disk.c media/media.c media/media_care.c media/media_files.c
    node/connections.c node/real_node.c
    outages/clocks.c outages/faults.c outages/scenarios.c outages/shop.c
    users/listeners.c users/takers.c users/user.c users/users.c users/workers.c)
# Private headers of consensus and store.
target_include_directories(qo_simulation PUBLIC
    "${CMAKE_CURRENT_SOURCE_DIR}" "${src}/consensus" "${src}/consensus/links"
    "${src}/store")
target_link_libraries(qo_simulation PUBLIC
    qo_server_small qo_queues_small qo_render qo_wire
    qo_rebuild_small qo_log_testing qo_engine qo_consumers qo_apply qo_feed qo_consensus qo_files qo_log qo_links
    qo_store_small # After everything that uses the store, and before the store with normal limits.
    qo_store qo_machine qo_test_support qo_common
    PkgConfig::RAFT PRIVATE qo_flags)
target_link_options(qo_simulation PUBLIC -Wl,--wrap=apply_execute,--wrap=apply_advance,--wrap=node_now_us
    -Wl,--wrap=apply_try,--wrap=apply_resume,--wrap=group_execute,--wrap=timer_execute
    -Wl,--wrap=search_run,--wrap=skips_trim,--wrap=skips_block)
set_source_files_properties(jobs/searches.c PROPERTIES INCLUDE_DIRECTORIES "${src}/queues")
set_source_files_properties(faults/cuts.c PROPERTIES INCLUDE_DIRECTORIES "${src}/apply")

add_executable(quorder_simulation)
target_link_libraries(quorder_simulation PRIVATE qo_simulation qo_flags)

# The code from which `campaign --of-sources` derives its seeds.
list(APPEND simulated tests/simulation src/apply src/common src/consensus src/consumers src/engine src/feed
    src/machine src/queues src/rebuild src/render src/store src/wire)
list(JOIN simulated "\n" simulated)
file(GENERATE OUTPUT sources.txt CONTENT "${simulated}\n")

function(simulation_test name)
    add_test(NAME simulation/${name} COMMAND ${ARGN})
    set_tests_properties(simulation/${name} PROPERTIES LABELS simulation)
endfunction()

# Adds a test that runs seeds, and records those that fail in failed-seeds.txt.
function(simulation_campaign name)
    simulation_test(${name} "${CMAKE_CURRENT_SOURCE_DIR}/campaign" $<TARGET_FILE:quorder_simulation> ${ARGN})
endfunction()
simulation_campaign(first_seeds --first 1 --seeds 600 CONFIGURATIONS thorough)
simulation_campaign(short --first 1 --seeds 10)
simulation_campaign(source_seeds --of-sources --seeds 100)
simulation_campaign(new_seeds --seconds 600 CONFIGURATIONS thorough)
set_tests_properties(simulation/first_seeds PROPERTIES LABELS "simulation;thorough" COST 100)
set_tests_properties(simulation/new_seeds PROPERTIES LABELS "simulation;long")
simulation_campaign(ledger --ledger --first 1 --seeds 30)
simulation_campaign(ledger_source_seeds --of-sources --ledger --seeds 300 CONFIGURATIONS thorough)
set_tests_properties(simulation/ledger_source_seeds PROPERTIES LABELS "simulation;thorough" COST 100)
simulation_campaign(queues --queues --first 1 --seeds 30)
simulation_campaign(queues_source_seeds --of-sources --queues --seeds 300 CONFIGURATIONS thorough)
set_tests_properties(simulation/queues_source_seeds PROPERTIES LABELS "simulation;thorough" COST 100)
simulation_campaign(outages --outages --first 0 --seeds 126)
simulation_campaign(outages_source_seeds --of-sources --outages --seeds 1080 CONFIGURATIONS thorough)
set_tests_properties(simulation/outages_source_seeds PROPERTIES LABELS "simulation;thorough" COST 100)
simulation_campaign(clocks --clocks --first 0 --seeds 144)
simulation_test(failed_seeds "${CMAKE_CURRENT_SOURCE_DIR}/campaign" --report)
simulation_test(replays "${CMAKE_CURRENT_SOURCE_DIR}/replays" $<TARGET_FILE:quorder_simulation>)

# Adds distance/NAME.c, and a test that its case takes no more round trips than it may.
function(simulation_round_trips name)
    target_sources(qo_simulation PRIVATE distance/${name}.c)
    simulation_test(round_trips_${name} quorder_simulation --round-trips ${name} --first 1 --seeds 3)
endfunction()
simulation_round_trips(failover)
simulation_round_trips(notices)
simulation_round_trips(bulk)
simulation_round_trips(reads)
simulation_round_trips(leases)

# Adds a test that the simulator finds a fault within `seeds` seeds if `rules` are turned off. A rule is
# a safeguard of consensus against one fault (run.h). The comment after each call names the fault. A search
# with the option LONG can take many minutes, so only `tests/run --full` runs it.
#
# Some faults appear only in a special situation:
#   stale reads       An old leader receives a read after the new leader has committed a write. The old
#                     leader counts a late answer from before the election, or the answers of members
#                     that do not vote and know only the old leader.
#   pace_completions  A stream of writes with sixty pending entries. Quorder's server has at most 32
#                     (QO_ENTRIES_IN_FLIGHT_MAX).
#   probe_from_end    Found only together with believe_refusals, which has the same effect one round
#                     trip later.
#   skip_committed    A leader with a complete log, and a deposed leader with a short log and a
#                     different end. For this, one member of some clusters keeps its whole log.
#
# The simulator does not find the faults that the following rules prevent. Only unit tests in
# tests/unit/consensus show them:
#   vote_once, end_transfers, transfer_stored  need an election during a transfer of leadership
#   change_in_own_term   needs two leaders that change members directly after each other
#   settled_snapshots, reuse_slots             too rare; need more members
#   spare_unsent         needs a link that is stuck during two elections
#   log_chain            needs a segment that an operator has restored from a backup
#   log_copy             needs a flipped bit directly after a repeated vote
#   log_seed             cannot be turned off for an existing log, because the log is created with it
function(simulation_finds_without rules seeds)
    string(REPLACE "," "_and_" name "${rules}")
    set(changes)
    if("CHANGES" IN_LIST ARGN) # Change members in each run.
        set(changes --changes)
    endif()
    simulation_test(finds_without_${name} quorder_simulation
        ${changes} --without ${rules} --expect-finding --first 1 --seeds ${seeds} CONFIGURATIONS thorough)
    set_tests_properties(simulation/finds_without_${name} PROPERTIES LABELS "simulation;mutant")
    if("LONG" IN_LIST ARGN)
        set_tests_properties(simulation/finds_without_${name} PROPERTIES
            LABELS "simulation;mutant;long" COST ${seeds})
    endif()
endfunction()
simulation_finds_without(doubt_loaded 1000 CHANGES) # no leader
simulation_finds_without(stand_voteless 3000 CHANGES LONG) # no leader
simulation_finds_without(own_term_alone 3000 CHANGES LONG) # two entries committed at one index
simulation_finds_without(vote_by_log 3000 CHANGES LONG) # no leader
simulation_finds_without(restore_members 3000 CHANGES LONG) # a crash
simulation_finds_without(own_entry_first 20) # a new leader without an acknowledged entry
simulation_finds_without(probe_from_end,believe_refusals 200) # a member that stays behind
simulation_finds_without(round_question 200) # a stale read
simulation_finds_without(round_nonce 1000) # a stale read
simulation_finds_without(round_voters 1000) # a stale read
simulation_finds_without(round_next 1000 LONG) # a stale read
simulation_finds_without(round_term 3000 LONG) # a stale read
simulation_finds_without(silence 2000 LONG) # a new leader without an acknowledged entry
simulation_finds_without(log_durable 1000) # two entries committed at one index
simulation_finds_without(log_mark 1000 LONG) # two entries committed at one index
simulation_finds_without(log_dropping 3000 LONG) # an entry of a lower term after one of a higher term
simulation_finds_without(log_tearing 6000 LONG) # a log that is rejected after a crash
simulation_finds_without(clamp_acks 6000 LONG) # libraft turns itself off
simulation_finds_without(learn_terms 1000) # no leader
simulation_finds_without(stored_candidacy 100) # a candidate that names an entry that is not on its disk
simulation_finds_without(pace_completions 500) # requests without an answer
simulation_finds_without(watch 1000 LONG) # a node that should have ended
simulation_finds_without(spare_unstored 1000) # two entries committed at one index
simulation_finds_without(step_back 1000 LONG) # a member that stays behind
simulation_finds_without(forget_silent 20) # a vote refused because of a lost leader
simulation_finds_without(late_votes 2000 LONG) # a vote against a leader
simulation_finds_without(windows 2000 LONG) # a message that is too large
simulation_finds_without(skip_committed 3000 LONG) # libraft turns itself off
simulation_finds_without(believe_refusals 2000 LONG) # a member that stays behind

# Compiles some source files again with a deliberate mistake (`#if defined(QO_MUTANT_...)`), and adds a
# test that the simulator finds the mistake within `seeds` seeds. The remaining arguments are the source
# files. Only the target `mutants` builds these executables.
function(simulation_finds_mistake mistake seeds)
    string(TOLOWER "${mistake}" name)
    cmake_parse_arguments(PARSE_ARGV 2 arg "LEDGER;QUEUES;OUTAGES;CLOCKS" CASE "")
    set(case)
    if(arg_CASE) # The mistake shows in this case of distance/, instead of the runs with faults.
        set(case --round-trips ${arg_CASE})
    elseif(arg_OUTAGES)
        set(case --outages)
    elseif(arg_CLOCKS)
        set(case --clocks)
    elseif(arg_LEDGER)
        set(case --ledger)
    elseif(arg_QUEUES)
        set(case --queues)
    endif()
    list(TRANSFORM arg_UNPARSED_ARGUMENTS PREPEND "${src}/" OUTPUT_VARIABLE sources)
    list(TRANSFORM arg_UNPARSED_ARGUMENTS REPLACE "^([^/]+)/.*" "${src}/\\1" OUTPUT_VARIABLE modules)
    add_executable(quorder_simulation_${name} EXCLUDE_FROM_ALL ${sources})
    target_include_directories(quorder_simulation_${name} PRIVATE ${modules})
    target_link_libraries(quorder_simulation_${name} PRIVATE qo_simulation qo_flags)
    target_compile_definitions(quorder_simulation_${name} PRIVATE QO_MUTANT_${mistake})
    add_dependencies(mutants quorder_simulation_${name})
    simulation_test(finds_${name} quorder_simulation_${name}
        ${case} --expect-finding --first 1 --seeds ${seeds} CONFIGURATIONS thorough)
    set_tests_properties(simulation/finds_${name} PROPERTIES LABELS "simulation;mutant;QO_MUTANT_${mistake}")
endfunction()
simulation_finds_mistake(ACK_BEFORE_SYNC 100 consensus/raft/shim_write.c)
simulation_finds_mistake(VOTE_NOT_PERSISTED 1000 consensus/raft/shim_write.c)
simulation_finds_mistake(READ_WITHOUT_ROUND 200 consensus/leading/rounds.c)
simulation_finds_mistake(READ_EARLIER_ROUND 1 consensus/leading/rounds.c CASE reads)
simulation_finds_mistake(FOLLOWER_READ 20 engine/engine.c engine/reads.c)
simulation_finds_mistake(OLD_MEMBERS_VOTE 200 engine/floor.c)
simulation_finds_mistake(RESULT_OF_ANOTHER 20 engine/writes.c)
simulation_finds_mistake(PROPOSED_TOO_LATE 200 engine/writes.c)
simulation_finds_mistake(FORWARDED_TWICE 1000 engine/forward.c)
simulation_finds_mistake(LOST_IS_REFUSED 100 engine/forward.c)
simulation_finds_mistake(TIMER_TWICE 100 engine/timers.c)
simulation_finds_mistake(PAUSE_IGNORED 36 engine/timers.c OUTAGES)
simulation_finds_mistake(OUTAGE_DATED_ON_ARRIVAL 1080 engine/outages.c OUTAGES)
simulation_finds_mistake(PROBE_IGNORES_LOG 360 engine/outages.c OUTAGES)
simulation_finds_mistake(PROBE_WITHOUT_MAJORITY 1080 engine/outages.c OUTAGES)
simulation_finds_mistake(ORDERS_CHANGE_IN_DOUBT 72 engine/doubt.c CLOCKS)
simulation_finds_mistake(GAP_NOT_DOUBTED 144 engine/doubt.c CLOCKS)
simulation_finds_mistake(REQUEST_ID_NOT_LOOKED_UP 20 apply/request_ids/request_ids.c)
simulation_finds_mistake(TIMER_WITHOUT_VERSION 200 apply/orders/timer.c)
simulation_finds_mistake(UNIQUE_STORE_ONLY 100 apply/orders/uniques.c)
simulation_finds_mistake(INDEXED_ONCE 20 apply/orders/indexes.c)
simulation_finds_mistake(REFUSED_EFFECT_STAYS_STAGED 100 apply/orders/effects.c LEDGER)
simulation_finds_mistake(REFUSED_DONE_ADVANCES 100 apply/consumers/done.c LEDGER)
simulation_finds_mistake(AMENDMENT_RESTARTS_TIMEOUTS 20 apply/orders/step.c LEDGER)
simulation_finds_mistake(MIGRATION_REPEATS_TIMEOUT 20 apply/orders/timeouts.c LEDGER)
simulation_finds_mistake(FEED_ONE_OFF 20 feed/feed.c)
simulation_finds_mistake(SWEEP_TRUSTS_OLD_BLOCK 20 store/lists/sweep.c)
simulation_finds_mistake(DROPPED_BEFORE_DURABLE 1000 store/removal.c)
simulation_finds_mistake(TAKERS_NOT_WOKEN 20 server/queues/queue.c QUEUES)
simulation_finds_mistake(SKIPPED_ORDER_FORGOTTEN 20 queues/skips.c QUEUES)
simulation_finds_mistake(LEASE_NEWS_MISSED 60 server/consumers/leases.c)
simulation_finds_mistake(LEASE_FROM_OLD_STATE 1 server/consumers/leases.c CASE leases)
simulation_finds_mistake(CREDIT_NOT_SPENT 20 server/feed/feeds.c)
simulation_finds_mistake(PARKED_WITHOUT_CLIENT 20 server/requests/wait.c)

# Compares media.c with RocksDB. The executable contains both, so media_names.h renames the functions of
# media.c. The test cannot link qo_simulation, because media.c replaces RocksDB in that library.
add_library(qo_media_face OBJECT media/media.c media/media_face.c media/media_files.c)
target_compile_options(qo_media_face PRIVATE
    -include "${CMAKE_CURRENT_SOURCE_DIR}/media/media_names.h")
target_include_directories(qo_media_face PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" "${src}/store")
target_link_libraries(qo_media_face PUBLIC
    qo_store qo_machine qo_test_support qo_common Threads::Threads PRIVATE qo_flags)
add_executable(quorder_media_test media/media_test.c media/media_face.c)
target_link_libraries(quorder_media_test PRIVATE qo_media_face qo_flags)
simulation_test(media quorder_media_test)
