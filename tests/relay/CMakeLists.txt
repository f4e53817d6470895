# Tests of quorder-relay. Those with the label `brokers` download programs, and run in .ci/run.
function(qo_relay_test name label file)
    add_test(NAME relay/${name} COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/${file}" ${ARGN})
    set_tests_properties(relay/${name} PROPERTIES LABELS ${label} SKIP_RETURN_CODE 77
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endfunction()

qo_relay_test(archive integration archive_test.py)
qo_relay_test(kafka brokers brokers_test.py Kafka)
qo_relay_test(rabbitmq brokers brokers_test.py RabbitMQ)
qo_relay_test(warehouse brokers warehouse_test.py)
