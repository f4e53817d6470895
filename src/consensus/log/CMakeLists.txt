qo_module(log
    SOURCES log.c log_clean.c log_write.c log_publish.c log_recover.c log_segment.c log_record.c log_meta.c
        log_disk.c log_aio.c log_pace.c
    HEADERS include/log/log.h include/log/log_disk.h
    USES_IN_HEADERS common
    LINKS PkgConfig::UV ${AIO} Threads::Threads)
# O_DIRECT, RWF_NOWAIT and sem_clockwait() are neither POSIX nor in _DEFAULT_SOURCE.
set_source_files_properties(log_disk.c log_aio.c log_pace.c PROPERTIES COMPILE_DEFINITIONS _GNU_SOURCE)
