qo_module(common
    SOURCES long_option.c arena.c assert.c attributes.c bytes.c clock.c dial.c directory.c entropy.c
        error.c file.c hash.c histogram.c host_port.c log.c moment.c nearest.c progress.c right.c ring.c source.c
        clock_guard.c thread.c times.c tzdata.c
    HEADERS
        include/common/long_option.h
        include/common/arena.h include/common/assert.h include/common/attributes.h
        include/common/bytes.h include/common/clock.h include/common/dial.h
        include/common/clock_guard.h
        include/common/directory.h include/common/entropy.h include/common/error.h
        include/common/file.h
        include/common/hash.h include/common/histogram.h include/common/host_port.h
        include/common/level.h include/common/limits.h include/common/list.h
        include/common/log.h include/common/moment.h include/common/progress.h
        include/common/nearest.h include/common/probing.h include/common/right.h include/common/ring.h
        include/common/source.h include/common/thread.h include/common/times.h include/common/utf8.h
        include/common/tzdata.h
    LINKS PkgConfig::ISAL PkgConfig::CRYPTO PkgConfig::XXHASH m)
