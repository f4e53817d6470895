/* See common/long_option.h. Thread: any. */
#include "common/long_option.h"

#include <string.h>

struct bytes
long_option_next(int argc, char *const *argv, int from)
{
    for (int i = from > 0 ? from : 1; i < argc; i++) {
        const char *word = argv[i];
        if (word[0] == '-' && word[1] != '\0') {
            return bytes_make(word + 2, word[1] == '-' ? strcspn(word + 2, "=") : 0);
        }
    }
    return bytes_text("");
}

struct bytes
long_option_as_value(char *const *argv, int next, const char *value)
{
    bool is_separate = value != NULL && value == argv[next - 1];
    return is_separate ? long_option_next(next, argv, next - 1) : bytes_text("");
}
