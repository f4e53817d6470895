/* The source of a definition has the property in unit/machine/property.h. A compiled definition,
 * which members receive in the log, is rejected or can decide events. */
#include "fuzz.h"
#include "unit/machine/property.h"

enum { SOURCE, COMPILED, VARIANTS };

static void
check_source(struct bytes source)
{
    static struct machine_findings findings;
    struct buf compiled = {0};
    bool is_valid = machine_check(source, NULL, &compiled, &findings) == QO_OK;
    assert_int_equal(expect_rejected_or_usable(source), is_valid);
    buf_free(&compiled);
}

void
fuzz_one(uint8_t variant, struct bytes input)
{
    if (variant % VARIANTS == SOURCE) {
        check_source(input);
        return;
    }
    struct machine *machine = machine_open(input);
    if (machine != NULL) {
        expect_decidable(machine);
    }
    machine_close(machine);
}

FUZZ_WRAP(machine_compile);

enum qo_error
__wrap_machine_compile(struct bytes source, struct buf *compiled_out,
                       struct machine_error *error_out)
{
    enum qo_error error = __real_machine_compile(source, compiled_out, error_out);
    fuzz_record(SOURCE, source);
    fuzz_record(COMPILED, buf_bytes(compiled_out));
    return error;
}
