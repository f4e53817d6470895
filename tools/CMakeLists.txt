# quorderctl, quorder-bench, quorder-replay, quorder-gate, quorder-relay: each a folder of its own.

# A shipped definition as a C array in builtin.h of the calling folder's build directory, so that a
# tool and the file cannot differ.
function(qo_builtin_machine file)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
    file(READ "${file}" machine_hex HEX)
    string(REGEX REPLACE "(..)" "0x\\1," machine_bytes "${machine_hex}")
    set(header builtin.h)
    set(array builtin_machine)
    if(ARGC GREATER 1) # A second machine of a tool has its own name, for the header and the array.
        set(header "${ARGV1}.h")
        set(array "${ARGV1}")
    endif()
    file(CONFIGURE OUTPUT "${header}" CONTENT
        "static const unsigned char @array@[] = {@machine_bytes@};\n" @ONLY)
endfunction()

foreach(tool common tables ctl bench replay gate relay generator)
    if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${tool}/CMakeLists.txt")
        add_subdirectory(${tool})
    endif()
endforeach()
