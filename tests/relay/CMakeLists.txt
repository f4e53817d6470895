# Tests of quorder-relay. Those with the label `brokers` need further programs, and run in .ci/run.
function(qo_relay_test name label file)
    add_test(NAME relay/${name} COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/${file}" ${ARGN})
    set_tests_properties(relay/${name} PROPERTIES LABELS ${label} SKIP_RETURN_CODE 77
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

qo_relay_test(archive integration archive_test.py)
qo_relay_test(kafka brokers brokers_test.py Kafka)
qo_relay_test(rabbitmq brokers brokers_test.py RabbitMQ)
qo_relay_test(warehouse brokers warehouse_test.py)
qo_relay_test(postgres brokers postgres_test.py)

if(TARGET PkgConfig::LIBPQ)
    add_library(qo_late_clock MODULE late_clock.c)
    target_compile_definitions(qo_late_clock PRIVATE _GNU_SOURCE)
    set_target_properties(qo_late_clock PROPERTIES OUTPUT_NAME late_clock PREFIX ""
        LIBRARY_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/integration")

    # The relay of a host without libpq.
    get_target_property(relay_libraries quorder-relay LINK_LIBRARIES)
    list(REMOVE_ITEM relay_libraries PkgConfig::LIBPQ)
    add_executable(qo_relay_without_libpq "${PROJECT_SOURCE_DIR}/tools/relay/postgres/absent.c"
        "$<FILTER:$<TARGET_OBJECTS:quorder-relay>,EXCLUDE,/postgres/[^/]*$>")
    add_dependencies(qo_relay_without_libpq quorder-relay)
    target_include_directories(qo_relay_without_libpq PRIVATE "${PROJECT_SOURCE_DIR}/tools/relay")
    target_link_libraries(qo_relay_without_libpq PRIVATE ${relay_libraries})
endif()
