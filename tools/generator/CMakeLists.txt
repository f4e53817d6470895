# The generator reads the tables of src/wire from this program. See README.md.
add_executable(qo_wire_tables tables.c)
set_target_properties(qo_wire_tables PROPERTIES OUTPUT_NAME tables)
target_link_libraries(qo_wire_tables PRIVATE qo_flags qo_wire qo_common PkgConfig::JANSSON)
