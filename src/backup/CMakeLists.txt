qo_module(backup
    SOURCES archive_read.c archive_write.c digest_file.c journal.c manifest.c mark.c segment.c series.c
        tar.c
    HEADERS include/backup/archive.h include/backup/digest_file.h include/backup/journal.h
        include/backup/manifest.h include/backup/series.h
    USES_IN_HEADERS common)
