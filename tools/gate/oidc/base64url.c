/* See base64url.h. Thread: any. */
#include "base64url.h"

#include <cjose/cjose.h>
#include <ctype.h>
#include <stdlib.h>

#include "common/assert.h"

char *
base64url_write(struct bytes bytes)
{
    char *text = NULL;
    size_t size = 0;
    bool written = cjose_base64url_encode(bytes.data, bytes.size, &text, &size, NULL);
    QO_ASSERT(written);
    return text;
}

bool
base64url_is_valid(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (isalnum(text.data[i]) == 0 && text.data[i] != '-' && text.data[i] != '_') {
            return false;
        }
    }
    return text.size > 0 && text.size % 4 != 1;
}

json_t *
base64url_read_object(struct bytes text)
{
    uint8_t *bytes = NULL;
    size_t size = 0;
    if (!base64url_is_valid(text) ||
        !cjose_base64url_decode((const char *)text.data, text.size, &bytes, &size, NULL)) {
        return NULL;
    }
    json_error_t error;
    json_t *object = json_loadb((const char *)bytes, size, JSON_REJECT_DUPLICATES, &error);
    /* An integer beyond 63 bits, such as an unsigned id in some claim, is valid JSON. */
    if (object == NULL && json_error_code(&error) == json_error_numeric_overflow) {
        object = json_loadb((const char *)bytes, size,
                            JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, NULL);
    }
    free(bytes);
    if (!json_is_object(object)) {
        json_decref(object);
        return NULL;
    }
    return object;
}
