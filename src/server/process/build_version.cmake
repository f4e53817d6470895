cmake_minimum_required(VERSION 4.4)
# Writes the header OUT with the version of this build, unless it has not changed: the version of the
# project and the commit, as in 0.1.0+1a2b3c4d5. Without a commit it is the version alone.
if(COMMIT STREQUAL "" AND EXISTS "${SOURCE}/.git")
    execute_process(COMMAND git -C "${SOURCE}" rev-parse --short=9 HEAD OUTPUT_VARIABLE COMMIT
        OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT COMMIT STREQUAL "")
    string(APPEND VERSION "+${COMMIT}")
endif()
file(CONFIGURE OUTPUT "${OUT}" CONTENT "#define BUILD_VERSION \"@VERSION@\"\n" @ONLY)
