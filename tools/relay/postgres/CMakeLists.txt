target_sources(quorder-relay PRIVATE absent.c)
