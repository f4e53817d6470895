# Bottom up: a module may use what stands above it in this list.
set(modules common tls wire machine store apply backup render rehearsal feed consumers queues consensus
    rebuild engine client/c server)
if(QUORDER_CLIENT_ONLY)
    set(modules common tls wire client/c)
endif()
foreach(module IN LISTS modules)
    if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${module}/CMakeLists.txt")
        add_subdirectory(${module})
    endif()
endforeach()
