add_test(NAME runner/reports COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/reports_test.py")
set_tests_properties(runner/reports PROPERTIES LABELS unit TIMEOUT 600)
