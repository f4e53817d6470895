/* See delays.h. Thread: main. */
#include "cli/delays.h"

#include <stdio.h>
#include <string.h>

#include "common/limits.h"
#include "tools/json.h"
#include "tools/options.h"

enum { RETRY_TEXT_MAX = 512 };

bool
delays_read(const char *text, json_t *delays)
{
    char copy[RETRY_TEXT_MAX], *rest = copy;
    if (strlen(text) >= sizeof copy) {
        fprintf(stderr, "quorderctl: --retry is too long.\n");
        return false;
    }
    (void)snprintf(copy, sizeof copy, "%s", text);
    while (rest != NULL) {
        uint64_t ms = 0;
        char *delay = strsep(&rest, ",");
        if (!parse_duration_ms("--retry", delay, QO_CONSUMER_RETRY_MS_MAX, &ms)) {
            return false;
        }
        json_add(delays, json_natural(ms));
    }
    return true;
}
