/* See common/abbreviation.h. Thread: any. */
#include "common/abbreviation.h"

#include <stdio.h>
#include <string.h>

struct bytes
abbreviation_next_typed(int argc, char *const *argv, int from)
{
    for (int i = from > 0 ? from : 1; i < argc; i++) {
        const char *word = argv[i];
        if (word[0] == '-' && word[1] != '\0') {
            return bytes_make(word + 2, word[1] == '-' ? strcspn(word + 2, "=") : 0);
        }
    }
    return bytes_text("");
}

bool
abbreviation_means(const char *list, struct bytes typed, const char *name)
{
    if (typed.size > strlen(name) || memcmp(typed.data, name, typed.size) != 0) {
        return false;
    }
    for (int required = 1; required <= (int)typed.size; required++) {
        char entry[64];
        (void)snprintf(entry, sizeof entry, "%.*s[%s]", required, name, name + required);
        for (const char *at = strstr(list, entry); at != NULL; at = strstr(at + 1, entry)) {
            if (at == list || at[-1] == ' ') {
                return true;
            }
        }
    }
    return false;
}

struct bytes
abbreviation_typed_as_value(char *const *argv, int next, const char *value)
{
    bool is_separate = value != NULL && value == argv[next - 1];
    return is_separate ? abbreviation_next_typed(next, argv, next - 1) : bytes_text("");
}
