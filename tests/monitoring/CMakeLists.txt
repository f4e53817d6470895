add_test(NAME monitoring/alerts
    COMMAND promtool test rules "${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.yml")
set_tests_properties(monitoring/alerts PROPERTIES LABELS unit)
