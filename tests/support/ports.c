#include "support/ports.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"

uint16_t
ports_first(void)
{
    static FILE *reservation; /* Stays open, because closing it releases the ports. */
    static char line[16];
    if (reservation == NULL) {
        /* NOLINTNEXTLINE(cert-env33-c): the command is a constant. */
        reservation = popen("exec \"" QO_SOURCE_DIR "/tests/harness/ports.py\"", "re");
        QO_CHECK("ports.py", reservation != NULL && fgets(line, sizeof line, reservation) != NULL);
    }
    return (uint16_t)strtoul(line, NULL, 10);
}
