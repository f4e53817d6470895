qo_module(backup
    SOURCES archive_read.c archive_write.c digest_file.c journal.c lineage.c manifest.c mark.c names.c
        ranges.c rivals.c sealed.c segment.c series.c series_read.c scrub.c successor.c tar.c
    HEADERS include/backup/archive.h include/backup/digest_file.h include/backup/journal.h
        include/backup/lineage.h include/backup/manifest.h include/backup/ranges.h include/backup/rivals.h
        include/backup/sealed.h include/backup/series.h include/backup/scrub.h include/backup/successor.h
    USES_IN_HEADERS common
    USES apply store)
