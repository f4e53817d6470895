/* See counts.h. Thread: main. */
#include "ledger/counts.h"

const char *const ledger_count_names[LEDGER_COUNTS] = {
    [LEDGER_OPTIONAL_UNDONE] = "optional payments refused after their debit",
    [LEDGER_REQUIRED_UNDONE] = "required payments refused after their debit",
    [LEDGER_TIMEOUT_NOT_DONE] = "timeouts with a refused effect",
    [LEDGER_BATCH_UNDONE] = "batches refused after their first operation",
    [LEDGER_REPLAYED] = "retries that got their first receipt",
    [LEDGER_BOOKED] = "credits booked with an acknowledgement",
    [LEDGER_ACK_REPLAYED] = "repeated acknowledgements",
    [LEDGER_ACK_TOO_LATE] = "acknowledgements of a lost lease",
    [LEDGER_ACK_REFUSED] = "acknowledgements with a refused operation",
    [LEDGER_AMENDED_HALF_PAID] = "amendments between deposit and balance",
    [LEDGER_REOPENED] = "amendments out of a final state",
    [LEDGER_AMENDMENT_OUTDATED] = "amendments refused for their version",
    [LEDGER_AMENDMENT_NOT_UNIQUE] = "amendments refused for a unique value",
    [LEDGER_MIGRATED_HALF_PAID] = "migrations between deposit and balance",
    [LEDGER_DEPOSIT_MOVED] = "migrations that moved a pending deposit",
    [LEDGER_AMBIGUOUS] = "attempts to drop a fired deposit and move a pending balance",
    [LEDGER_AUDITS] = "audited snapshots",
};
