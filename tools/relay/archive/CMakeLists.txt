target_sources(quorder-relay PRIVATE archive.c files.c personal.c record.c)
