/* hanging_lookup: a preloaded library with which the lookup of the name `slow.invalid` never ends.
 * It sends nothing to the network. Thread: any. */
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

int
getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
            struct addrinfo **pai)
{
    while (name != NULL && strcmp(name, "slow.invalid") == 0) {
        (void)pause();
    }
    __typeof__(getaddrinfo) *real = NULL;
    void *symbol = dlsym(RTLD_NEXT, "getaddrinfo");
    memcpy((void *)&real, (const void *)&symbol, sizeof real);
    return real(name, service, req, pai);
}
