qo_module(tls
    SOURCES context.c expiry.c issue.c stream.c watch.c
    HEADERS include/tls/context.h include/tls/issue.h include/tls/stream.h include/tls/watch.h
    USES_IN_HEADERS common
    LINKS PkgConfig::SSL PkgConfig::CRYPTO)
