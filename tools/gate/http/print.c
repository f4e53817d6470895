/* See print.h. Thread: any. */
#include "print.h"

#include <stdbool.h>
#include <stdlib.h>

#include "common/assert.h"
#include "tools/json.h"

/* Reports whether the JSON has a number with a fraction or an exponent. Outside of strings, only
 * such numbers contain a `.` or a digit followed by `e`. */
static bool
has_reals(const char *text)
{
    bool inside = false;
    for (const char *at = text; *at != '\0'; at++) {
        if (inside && *at == '\\') {
            at++;
        } else if (*at == '"') {
            inside = !inside;
        } else if (!inside && (*at == '.' || (*at == 'e' && at[-1] >= '0' && at[-1] <= '9'))) {
            return true;
        }
    }
    return false;
}

char *
print_json(json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    QO_ASSERT(text != NULL);
    if (has_reals(text)) {
        free(text);
        return json_print(value, JSON_COMPACT);
    }
    return json_escape_hidden(text);
}
