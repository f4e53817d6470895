/*
 * See bookings.h. Thread: main.
 *
 * The orders have the ids ID-1, ID-2 and so on, and are sent one after another. Their request id is
 * a hash of the whole booking. So a repeat continues where an earlier run stopped, and any other
 * file with the same ID fails at its first order, before it has changed anything.
 */
#include "files/bookings.h"

#include <stdio.h>
#include <string.h>

#include "calls.h"
#include "common/assert.h"
#include "common/hash.h"
#include "ctl.h"
#include "failures.h"
#include "output.h"
#include "tools/json.h"
#include "tools/results.h"

enum {
    ID_SUFFIX_MAX = 7,  /* "-200000": a file has no more rows. */
    ARTICLE_BYTES = 11, /* The most that MessagePack adds to a name: its length and a quantity. */
    /* Leaves room for the attribute's name and the heads of two maps. */
    ARTICLES_BYTES_MAX = QO_ATTRIBUTES_MAX - 32,
    HASH_BYTES = 16,
};

struct booking {
    struct ctl *ctl;
    const char *kind;
    const struct article *articles;
    uint32_t count;
    char request_id[2 * HASH_BYTES + 1];
    char order_id[QO_ID_MAX + 1]; /* The order that was sent last. */
    uint32_t orders;              /* Orders that exist. */
    uint32_t booked, repeated; /* Articles that this run has booked, and that an earlier one has. */
    json_t *error;             /* Why the last order has failed, or NULL. */
};

bool
bookings_check_options(const struct ctl *ctl)
{
    const char *problem = NULL;
    if (strcmp(ctl->book, "counted") != 0 && strcmp(ctl->book, "received") != 0 &&
        strcmp(ctl->book, "lost") != 0) {
        problem = "--book must be counted, received or lost";
    } else if (ctl->ids_count != 1 || ctl->ids[0][0] == '\0') {
        problem = "--book needs one --id, such as the number of the delivery note";
    } else if (ctl->dry_run) {
        problem = "--book has no --dry-run";
    } else if (strlen(ctl->ids[0]) > QO_ID_MAX - ID_SUFFIX_MAX) {
        fprintf(stderr, "quorderctl: --id is longer than %u bytes.\n", QO_ID_MAX - ID_SUFFIX_MAX);
        return false;
    }
    if (problem != NULL) {
        fprintf(stderr, "quorderctl: %s.\n", problem);
    }
    return problem == NULL;
}

bool
bookings_include(const struct ctl *ctl, int64_t quantity)
{
    return quantity > 0 || strcmp(ctl->book, "counted") == 0;
}

/* Later releases must compute the same hash, or they would not recognise a repeat. */
static void
make_request_id(struct booking *booking)
{
    struct buf all = {0};
    buf_put_bytes8(&all, bytes_text(booking->kind));
    buf_put_bytes8(&all, bytes_text(booking->ctl->book));
    for (uint32_t i = 0; i < booking->count; i++) {
        buf_put_bytes8(&all, bytes_text(booking->articles[i].name));
        buf_put_le64(&all, (uint64_t)booking->articles[i].quantity);
    }
    struct sha256 hash = hash_sha256(buf_bytes(&all));
    hash_hex(bytes_make(hash.bytes, HASH_BYTES), booking->request_id);
    buf_free(&all);
}

/* Returns the attributes of the next order, and the number of its articles in `count_out`. */
static struct qo_attributes *
make_attributes(const struct booking *booking, uint32_t *count_out)
{
    const char *names[QO_COUNTS_MAX];
    int64_t quantities[QO_COUNTS_MAX];
    uint32_t count = 0;
    size_t size = 0;
    for (uint32_t i = booking->booked + booking->repeated;
         i < booking->count && count < QO_COUNTS_MAX; i++) {
        size += strlen(booking->articles[i].name) + ARTICLE_BYTES;
        if (size > ARTICLES_BYTES_MAX) {
            break;
        }
        names[count] = booking->articles[i].name;
        quantities[count++] = booking->articles[i].quantity;
    }
    QO_ASSERT(count > 0);
    struct qo_attributes *attributes = qo_attributes_new();
    (void)qo_attributes_add_counts(attributes, booking->ctl->book, names, quantities, count);
    *count_out = count;
    return attributes;
}

/* Reports why the last order has failed, and how much of the file is booked. */
static int
report_failure(struct booking *booking, const struct qo_result *result, uint32_t count)
{
    enum qo_outcome outcome = qo_result_outcome(result);
    struct qo_failure failure = *qo_result_failure(result);
    char message[2 * QO_ID_MAX + 128];
    if (failure.code == QO_CODE_ALREADY_EXISTS) {
        (void)snprintf(message, sizeof message,
                       "The id '%s' was used for another file or booking (order '%s'). Choose a "
                       "new --id.",
                       booking->ctl->ids[0], booking->order_id);
        failure.message = message;
    }
    ctl_explain_failure(booking->ctl, outcome, &failure, NULL);
    booking->error = json_of_failure(&failure);
    if (failure.code == QO_CODE_NOT_FOUND) {
        fprintf(stderr, "--book needs a machine '%s' like the example machines/stock.yaml.\n",
                booking->kind);
    }
    uint32_t done = booking->booked + booking->repeated;
    unsigned long long line = booking->articles[done].line;
    if (outcome == QO_OUTCOME_UNKNOWN) {
        fprintf(stderr,
                "%u of %u articles are booked, and possibly %u more from line %llu on. Repeat the "
                "command with the same --id to continue.\n",
                done, booking->count, count, line);
    } else if (done > 0) {
        fprintf(stderr,
                "%u of %u articles are booked: those before line %llu. Repeat the command to "
                "continue, or book the rest from that line on with a new --id.\n",
                done, booking->count, line);
    } else {
        fprintf(stderr, "This command has booked nothing.\n");
    }
    return ctl_exit_status(outcome, failure.code);
}

static int
send_order(struct booking *booking)
{
    struct ctl *ctl = booking->ctl;
    uint32_t count = 0;
    struct qo_attributes *attributes = make_attributes(booking, &count);
    (void)snprintf(booking->order_id, sizeof booking->order_id, "%s-%u", ctl->ids[0],
                   booking->orders + 1);
    struct qo_request request = {.method = QO_METHOD_CREATE,
                                 .id = booking->order_id,
                                 .machine = booking->kind,
                                 .attributes = attributes,
                                 .actor = ctl->actor,
                                 .reason = ctl->reason,
                                 .request_id = booking->request_id};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = EXIT_OK;
    if (result == NULL) {
        status = ctl_check_result(ctl, result);
    } else if (qo_result_outcome(result) == QO_OUTCOME_OK) {
        *(qo_result_receipt(result)->replayed ? &booking->repeated : &booking->booked) += count;
    } else if (qo_result_code(result) == QO_CODE_REQUEST_ID_REUSED) {
        booking->repeated += count; /* The same file, with another reason or actor. */
    } else {
        status = report_failure(booking, result, count);
    }
    booking->orders += status == EXIT_OK ? 1 : 0;
    qo_result_free(result);
    qo_attributes_free(attributes);
    return status;
}

static void
print_sums(const struct booking *booking)
{
    const struct ctl *ctl = booking->ctl;
    if (ctl->format != FORMAT_TABLE) {
        json_t *sums = json_object();
        json_set(sums, "articles", json_natural(booking->count));
        json_set(sums, "orders", json_natural(booking->orders));
        json_set(sums, "booked", json_natural(booking->booked));
        json_set(sums, "booked_before", json_natural(booking->repeated));
        if (booking->error != NULL) {
            json_set(sums, "error", json_incref(booking->error));
        }
        ctl_print_json(ctl, sums);
        json_decref(sums);
    } else if (booking->error == NULL) {
        printf("%u article%s in %u order%s: %u booked, %u booked before%s\n", booking->count,
               booking->count == 1 ? "" : "s", booking->orders, booking->orders == 1 ? "" : "s",
               booking->booked, booking->repeated,
               booking->booked == 0 ? "; nothing has changed" : "");
    }
}

int
bookings_send(struct ctl *ctl, const char *kind, const struct article *articles, uint32_t count)
{
    struct booking booking = {.ctl = ctl, .kind = kind, .articles = articles, .count = count};
    int status = EXIT_OK;
    make_request_id(&booking);
    while (status == EXIT_OK && booking.booked + booking.repeated < count) {
        status = send_order(&booking);
    }
    if (status == EXIT_OK || booking.error != NULL) {
        print_sums(&booking);
    }
    json_decref(booking.error);
    return status;
}
