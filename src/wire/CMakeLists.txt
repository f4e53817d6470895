# Only its headers are used. Before version 6, its name was msgpack.
pkg_search_module(MSGPACK REQUIRED msgpack-c msgpack)
qo_module(wire
    SOURCES
        answers.c canonical.c content.c cut.c decode.c decode_lists.c encode.c failure.c methods.c reader.c
        record.c request.c response.c text.c token.c writer.c
    HEADERS
        include/wire/cut.h include/wire/methods.h include/wire/reader.h include/wire/request.h
        include/wire/response.h include/wire/types.h include/wire/writer.h
    USES_IN_HEADERS common
    LINKS m)
target_include_directories(qo_wire SYSTEM PRIVATE ${MSGPACK_INCLUDE_DIRS})
