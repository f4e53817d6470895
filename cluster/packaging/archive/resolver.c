/*
 * resolver: makes the programs of the archive look up host names only in /etc/hosts and DNS. The
 * other sources in /etc/nsswitch.conf are modules for the host's C library, which is not the one in
 * the archive. Thread: main, before main().
 */
#include <nss.h>

__attribute__((constructor)) static void
use_builtin_resolvers(void)
{
    (void)__nss_configure_lookup("hosts", "files dns");
}
