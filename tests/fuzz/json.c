/* The gateway's parser of JSON agrees with jansson, and a body reaches a node unchanged or is
 * rejected. The variant is the method whose parameters the body has. */
#include "tools/json.h"
#include "fuzz.h"
#include "http/params.h"
#include "http/read_json.h"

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
    json_t *fast = read_simple_json(input);
    json_t *value = json_loadb((const char *)input.data, input.size,
                               JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, NULL);
    QO_POST(fast == NULL || json_equal(fast, value));
    if (json_is_object(value)) {
        check_messagepack(value);
        check_parameters((enum wire_method)(variant % WIRE_METHODS_COUNT), value);
    }
    json_decref(fast);
    json_decref(value);
}

FUZZ_WRAP(read_simple_json);

json_t *
__wrap_read_simple_json(struct bytes text)
{
    fuzz_record(WIRE_ORDER_CREATE, text);
    return __real_read_simple_json(text);
}
