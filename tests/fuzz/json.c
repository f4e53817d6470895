/* A JSON body reaches a node unchanged or is rejected. The variant is the method whose parameters
 * the body has. */
#include "tools/json.h"
#include "fuzz.h"
#include "http/params.h"

static void
check_messagepack(json_t *value)
{
    struct buf packed = {0};
    if (json_to_messagepack(value, &packed)) {
        json_t *unpacked = json_of_messagepack(buf_bytes(&packed));
        QO_POST(json_equal(unpacked, value));
        json_decref(unpacked);
    }
    buf_free(&packed);
}

static void
check_parameters(enum wire_method method, json_t *body)
{
    struct param_error error = {"", ""};
    json_t *given = json_object();
    json_normalize_line_breaks(body);
    bool is_valid = params_read_object(given, body, wire_method_params(method),
                                       (struct wire_params){0}, &error);
    QO_POST(is_valid || error.message[0] != '\0');
    json_decref(given);
}

void
fuzz_one(uint8_t variant, struct bytes input)
{
    json_t *value = json_loadb((const char *)input.data, input.size,
                               JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, NULL);
    if (json_is_object(value)) {
        check_messagepack(value);
        check_parameters((enum wire_method)(variant % WIRE_METHODS_COUNT), value);
    }
    json_decref(value);
}

FUZZ_WRAP(json_loads);

json_t *
__wrap_json_loads(const char *text, size_t flags, json_error_t *error)
{
    fuzz_record(WIRE_ORDER_CREATE, bytes_text(text));
    return __real_json_loads(text, flags, error);
}
