foreach(name ports registry reports)
    add_test(NAME runner/${name} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py")
    set_tests_properties(runner/${name} PROPERTIES LABELS unit ENVIRONMENT "QUORDER_BUILD=${PROJECT_BINARY_DIR}")
endforeach()
