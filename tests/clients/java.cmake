# Tests of the Java client (src/client/java). jvm.py skips them on a host without a JDK, Maven or Maven's
# registry. Those with the label `java` need more processor time, and run only in `.ci/run --release`.

function(qo_java_test name label script)
    add_test(NAME clients/java_${name} COMMAND "${QO_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
    set_tests_properties(clients/java_${name} PROPERTIES LABELS ${label} COST 50
        ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}" FIXTURES_REQUIRED java SKIP_RETURN_CODE 77)
endfunction()

qo_java_test(build build jvm.py build)
set_tests_properties(clients/java_build PROPERTIES FIXTURES_REQUIRED "" FIXTURES_SETUP java COST 200)
qo_java_test(own integration jvm.py mvn surefire:test)
foreach(name scenarios security shop)
    qo_java_test(${name} integration java_test.py ${name})
endforeach()

qo_java_test(lint lint jvm.py mvn fmt:check checkstyle:check)
qo_java_test(install java java_install_test.py)
foreach(name secure believing consume outdated tls)
    qo_java_test(${name} java java_test.py ${name})
endforeach()

# Maven does not lock its local repository against other processes.
set_tests_properties(clients/java_build clients/java_own clients/java_lint clients/java_install
    PROPERTIES RESOURCE_LOCK maven)
