/* See missing.h. Thread: any. */
#include "results/missing.h"

#include <stdio.h>
#include <string.h>

#include "requests/params.h"
#include "results/decode.h"
#include "wire/reader.h"

/* The parts of a request in which to look for the name of the object that was not found. */
struct source {
    const struct wire_operation *operation; /* May be NULL. */
    struct bytes params; /* The parameters of a request from qo_request_new(), or empty. */
    const struct wire_request *wire;
};

static struct bytes
find_text(const struct source *source, const char *key)
{
    const struct wire_operation *operation = source->operation;
    const struct wire_request *wire = source->wire;
    struct bytes value;
    if (params_find(source->params, key, &value, NULL)) {
        struct wire_reader reader = wire_reader_of(value);
        return wire_read_text(&reader); /* BYTES_NONE for another type. */
    }
    if (strcmp(key, "id") == 0) {
        return operation != NULL ? operation->id : wire->id;
    }
    if (strcmp(key, "machine") == 0) {
        return operation != NULL ? operation->machine : wire->machine;
    }
    return strcmp(key, "state") == 0 ? wire->state : BYTES_NONE;
}

/* Returns 0 if the request names no version. */
static uint64_t
find_version(const struct source *source)
{
    struct bytes value;
    if (params_find(source->params, "machine_version", &value, NULL) ||
        params_find(source->params, "version", &value, NULL)) {
        struct wire_reader reader = wire_reader_of(value);
        return wire_read_natural(&reader);
    }
    return source->operation != NULL ? source->operation->machine_version : source->wire->version;
}

/* Writes the error message. Returns its length, or 0 if the request does not contain the name of
 * the missing object. */
static int
write_sentence(const struct source *source, const char *what, char *out, size_t size)
{
    struct bytes id = find_text(source, "id"), machine = find_text(source, "machine");
    struct bytes name = find_text(source, what);
    if (strcmp(what, "order") == 0 && id.data != NULL) {
        struct bytes time;
        bool has_time =
            source->wire->has_as_of || params_find(source->params, "as_of", &time, NULL);
        return snprintf(out, size, "The order `%.*s` %s.", BYTES_FORMAT(id),
                        has_time ? "did not exist at that time" : "does not exist");
    }
    if (strcmp(what, "version") == 0 && find_version(source) != 0) {
        unsigned long long version = find_version(source);
        return machine.data == NULL ? snprintf(out, size, "Version %llu does not exist.", version)
                                    : snprintf(out, size, "The machine `%.*s` has no version %llu.",
                                               BYTES_FORMAT(machine), version);
    }
    if (name.data == NULL) {
        return 0;
    }
    if (strcmp(what, "kind") == 0) {
        return snprintf(out, size, "No machine uses resources of the kind `%.*s`.",
                        BYTES_FORMAT(name));
    }
    return strcmp(what, "machine") == 0 || machine.data == NULL
               ? snprintf(out, size, "The %s `%.*s` does not exist.", what, BYTES_FORMAT(name))
               : snprintf(out, size, "The machine `%.*s` has no %s `%.*s`.", BYTES_FORMAT(machine),
                          what, BYTES_FORMAT(name));
}

void
missing_explain(struct arena *arena, struct qo_failure *failure, const struct prepared *request,
                const struct wire_operation *operation)
{
    char sentence[QO_ERROR_MESSAGE_MAX + 1];
    const struct source source = {operation, request->named.params, &request->wire};
    /* If `failure->order` is set, the failure occurred in another order that the request has
     * triggered. The request then does not contain the name of the missing object. */
    if (failure->code != QO_CODE_NOT_FOUND || failure->what == NULL || failure->order != NULL) {
        return;
    }
    int size = write_sentence(&source, failure->what, sentence, sizeof sentence);
    if (size > 0 && (size_t)size < sizeof sentence) {
        failure->message = decode_text(arena, bytes_text(sentence));
    }
}
