/*
 * Goal: every row of the table of methods is valid.
 * Method: a walk over all methods and their parameters.
 */
#include "support/test.h"

#include <stdio.h>

#include "common/level.h"
#include "common/limits.h"
#include "wire/reader.h"
#include "wire/request.h"

static void
every_method_is_found_by_its_name(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < WIRE_METHODS_COUNT; i++) {
        enum wire_method found = WIRE_PING;
        struct bytes name = wire_method_name(i);
        if (!wire_is_name(name) || !wire_find_method(name, &found) || found != i) {
            fail_msg("%.*s: the name is invalid or not unique", BYTES_FORMAT(name));
        }
        assert_in_range(wire_method_level(i), LEVEL_1, LEVEL_NEWEST);
    }
    enum wire_method none;
    assert_false(wire_find_method(bytes_text("order.creat"), &none));
}

/* A method needs at most one right. RIGHT_READ is not enough for writes, except for those that
 * lease events to a consumer. Methods that need RIGHT_READ or RIGHT_WRITE leave no audit record. */
static void
rights_and_audit_records_fit_the_class(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < WIRE_METHODS_COUNT; i++) {
        enum right right = wire_method_right(i);
        assert_true((right & (right - 1)) == 0 && right < RIGHTS_ALL && right != RIGHT_IMPERSONATE);
        bool leases =
            i == WIRE_CONSUMER_TAKE || i == WIRE_CONSUMER_RENEW || i == WIRE_CONSUMER_DONE;
        if (wire_method_class(i) == WIRE_CLASS_WRITE && !leases) {
            assert_int_not_equal(right, RIGHT_READ);
        }
        if (wire_method_recorded(i)) {
            assert_true(right != RIGHT_READ && right != RIGHT_WRITE);
        }
    }
}

/* Two parameters of the same method must not be stored in the same field. */
static bool
is_same_field(const struct wire_param *a, const struct wire_param *b)
{
    return a->of_operation == b->of_operation && a->offset == b->offset;
}

static void
check_params(const char *method, struct wire_params params)
{
    for (uint32_t i = 0; i < params.count; i++) {
        const struct wire_param *param = &params.items[i];
        if (param->name_size != strlen(param->name) || param->about[0] == '\0' ||
            param->min > (param->max != 0 ? param->max : UINT64_MAX) ||
            param->level > LEVEL_NEWEST) {
            fail_msg("%s: `%s` is invalid", method, param->name);
        }
        for (uint32_t j = 0; j < i; j++) {
            if (strcmp(param->name, params.items[j].name) == 0 ||
                is_same_field(param, &params.items[j])) {
                fail_msg("%s: `%s` and `%s` have the same name or field", method, param->name,
                         params.items[j].name);
            }
        }
    }
}

static void
every_parameter_is_valid(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < WIRE_METHODS_COUNT; i++) {
        char name[QO_NAME_MAX + 1];
        struct wire_params params = wire_method_params(i);
        (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(wire_method_name(i)));
        check_params(name, params);
        assert_in_range(params.count, 2, 32); /* The decoder has 32 bits, one for each parameter. */
        assert_string_equal(params.items[params.count - 2].name, "trace");
        assert_string_equal(params.items[params.count - 1].name, "timeout_ms");
    }
}

/* An operation of a batch has `op` and the parameters of its method, except `trace`,
 * `timeout_ms`, `dry_run` and `as_owner`. */
static void
operations_have_the_parameters_of_their_method(void **state)
{
    (void)state;
    for (int creates = 0; creates < 2; creates++) {
        struct wire_params method =
            wire_method_params(creates ? WIRE_ORDER_CREATE : WIRE_ORDER_TRANSITION);
        struct wire_params operation =
            wire_operation_params(creates ? WIRE_CREATE : WIRE_TRANSITION);
        check_params("an operation", operation);
        assert_int_equal(operation.count, method.count - (creates ? 1 : 3));
        assert_string_equal(operation.items[0].name, "op");
        assert_ptr_equal(&operation.items[1], &method.items[0]);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_method_is_found_by_its_name),
        cmocka_unit_test(rights_and_audit_records_fit_the_class),
        cmocka_unit_test(every_parameter_is_valid),
        cmocka_unit_test(operations_have_the_parameters_of_their_method),
    };
    return cmocka_run_group_tests_name("wire/methods", tests, NULL, NULL);
}
