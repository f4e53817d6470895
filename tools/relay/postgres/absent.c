/* Implements postgres.h in a build without libpq. */
#include "postgres/postgres.h"
#include "tools/options.h"

const char *
postgres_prepare(const char *uri)
{
    (void)uri;
    return "this relay was built without libpq, which postgres:// needs; run `cluster/packages "
           "relay`, and configure and build it again";
}

int
postgres_run(struct relay *relay, bool may_start_over)
{
    (void)relay;
    (void)may_start_over;
    return EXIT_ERROR;
}
