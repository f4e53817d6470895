target_sources(quorder-relay PRIVATE archive.c files.c older.c personal.c)
