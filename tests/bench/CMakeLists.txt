add_executable(wire_benchmark workloads/wire.c)
target_link_libraries(wire_benchmark PRIVATE qo_wire qo_common qo_flags)

add_executable(qo_handshakes workloads/handshakes.c)
target_link_libraries(qo_handshakes PRIVATE qo_tls qo_common qo_flags)
set_target_properties(qo_handshakes PROPERTIES OUTPUT_NAME handshakes)

add_executable(qo_gate_bearers workloads/gate/bearers.c workloads/gate/keepalive.c)
target_link_libraries(qo_gate_bearers PRIVATE qo_common qo_flags)
set_target_properties(qo_gate_bearers PROPERTIES OUTPUT_NAME bearers)

add_executable(qo_delay apart/delay.c)
target_compile_definitions(qo_delay PRIVATE _GNU_SOURCE)
target_link_libraries(qo_delay PRIVATE qo_common Threads::Threads qo_flags)
set_target_properties(qo_delay PROPERTIES OUTPUT_NAME delay)

add_library(qo_detour MODULE apart/detour.c)
target_link_libraries(qo_detour PRIVATE qo_flags)
set_target_properties(qo_detour PROPERTIES OUTPUT_NAME detour PREFIX "")

add_executable(qo_calls drivers/calls/calls.c)
target_link_libraries(qo_calls PRIVATE quorder Threads::Threads qo_flags)
set_target_properties(qo_calls PROPERTIES OUTPUT_NAME calls)
