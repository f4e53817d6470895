# Joins the modules in script/ into one classic script, so that the gateway serves one page with one script hash
# (README.md). The linter runs this file alone: cmake -DOUTPUT=FILE -P join.cmake
cmake_minimum_required(VERSION 4.4)

# Appends `file` to `page_script`, after the modules that it imports, and lists them all in `page_modules`. This
# removes `import` and `export`, whose forms tests/lint restricts.
function(append_page_module file)
    if(NOT file IN_LIST page_modules)
        list(APPEND page_modules "${file}")
        file(READ "${file}" text)
        cmake_path(GET file PARENT_PATH folder)
        string(REGEX MATCHALL "\nimport {[^}]*} from '[^']+'" imports "${text}")
        foreach(import IN LISTS imports)
            string(REGEX MATCH "'(.+)'" quoted "${import}")
            cmake_path(SET imported NORMALIZE "${folder}/${CMAKE_MATCH_1}")
            append_page_module("${imported}")
        endforeach()
        string(REGEX REPLACE "\nimport {[^}]*} from '[^']+';" "" text "${text}")
        string(REPLACE "\nexport " "\n" text "${text}")
        set(page_modules "${page_modules}" PARENT_SCOPE)
        set(page_script "${page_script}\n${text}" PARENT_SCOPE)
    endif()
endfunction()

set(page_modules "")
set(page_script "\n'use strict';\n")
append_page_module("${CMAKE_CURRENT_LIST_DIR}/script/router/start.js")
if(CMAKE_SCRIPT_MODE_FILE)
    file(WRITE "${OUTPUT}" "${page_script}")
endif()
