# Without libpq, the relay omits only this destination.
pkg_check_modules(LIBPQ QUIET IMPORTED_TARGET GLOBAL libpq>=12)
if(NOT LIBPQ_FOUND)
    message(STATUS "Omitting postgres:// from quorder-relay: `cluster/packages relay` installs libpq")
    target_sources(quorder-relay PRIVATE absent.c)
    return()
endif()
target_sources(quorder-relay PRIVATE
    catalog.c cluster.c columns.c database.c events.c first_copy.c leftovers.c orders.c postgres.c
    schema.c uri.c views.c)
target_link_libraries(quorder-relay PRIVATE PkgConfig::LIBPQ)
