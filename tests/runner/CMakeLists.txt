foreach(name ports reports)
    add_test(NAME runner/${name} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py")
    set_tests_properties(runner/${name} PROPERTIES LABELS unit)
endforeach()
