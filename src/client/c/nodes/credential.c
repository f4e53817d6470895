/* See nodes/credential.h. Thread: the application's threads and the client's I/O thread. */
#include "nodes/credential.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/source.h"

static bool
copy_text(const char *from, char *to, size_t size)
{
    int length = snprintf(to, size, "%s", from);
    return length >= 0 && (size_t)length < size;
}

static const char *
environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

bool
credential_choose(const struct qo_options *options, struct credential *out)
{
    const char *text = options->token, *file = options->token_file;
    if (text != NULL && file != NULL) {
        return false;
    }
    if (text == NULL && file == NULL) {
        text = environment("QUORDER_TOKEN");
        file = text != NULL ? NULL : environment("QUORDER_TOKEN_FILE");
    }
    *out = (struct credential){0};
    return (text == NULL || copy_text(text, out->text, sizeof out->text)) &&
           (file == NULL || copy_text(file, out->file, sizeof out->file));
}

const char *
credential_read(const struct credential *source, char out[QO_TOKEN_MAX + 1])
{
    if (source->file[0] == '\0') {
        memcpy(out, source->text, sizeof source->text);
        return NULL;
    }
    out[0] = '\0';
    FILE *file = fopen(source->file, "re");
    if (file == NULL) {
        return errno == ENOENT ? "the token file does not exist" : "cannot open the token file";
    }
    /* Room for a token in UTF-16, with a byte-order mark and a line end. */
    uint8_t text[2 * QO_TOKEN_MAX + 8];
    size_t size = fread(text, 1, sizeof text, file);
    bool failed = ferror(file) != 0;
    (void)fclose(file);
    if (failed) {
        return "cannot read the token file";
    }
    bool is_read = source_read_word(bytes_make(text, size), out, QO_TOKEN_MAX + 1) > 0;
    return is_read ? NULL : "the token file is empty or has no valid token";
}
