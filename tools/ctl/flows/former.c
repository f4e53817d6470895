/* See former.h. Thread: any. */
#include "flows/former.h"

#include <ctype.h>

#include "machine/lineage.h"
#include "machine/outline.h"

static bool
declares_name(const struct machine *machine, struct bytes name)
{
    bool declares = machine_state_find(machine, name) >= 0 ||
                    machine_event_find(machine, name) >= 0 ||
                    machine_attribute_find(machine, name) >= 0;
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        for (uint32_t n = 0; n < machine_enum_count(machine, i); n++) {
            declares |= bytes_equal(machine_enum_value(machine, i, n), name);
        }
    }
    return declares;
}

static bool
is_name_letter(uint8_t letter)
{
    return isalnum(letter) || letter == '_' || letter == '-' || letter == '.' || letter >= 0x80;
}

void
former_explain(const struct machine *machine, struct bytes line, struct buf *why)
{
    for (size_t at = 0; at < line.size; at++) {
        const size_t start = at;
        while (at < line.size && is_name_letter(line.data[at])) {
            at++;
        }
        const struct bytes word = bytes_make(line.data + start, at - start);
        const struct machine *version = machine;
        while (version != NULL && !declares_name(version, word)) {
            version = lineage_before(version);
        }
        if (version != NULL && version != machine) {
            buf_format(why,
                       "; version %u no longer has `%.*s`: update the flow, or pin it with "
                       "`create %.*s@%u`",
                       machine_version(machine), BYTES_FORMAT(word),
                       BYTES_FORMAT(machine_name(machine)), machine_version(version));
            return;
        }
    }
}
