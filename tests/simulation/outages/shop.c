/* See shop.h. Thread: the simulator has only one. */
#include "outages/shop.h"

#include "checks/truth.h"
#include "clients.h"
#include "distance/distance.h"
#include "story.h"

enum { ATTEMPT_US = 300000, RETRY_US = 50000, CLIENT_US = 100 };
enum { FIRST_REQUEST = 1000 }; /* Above the request ids of distance_ask(). */

static struct sale sales[MODEL_ORDERS];
static uint32_t sales_count;

struct sale *
shop_sell(void)
{
    QO_PRE(sales_count < MODEL_ORDERS);
    struct sale *sale = &sales[sales_count];
    sale->order = sales_count++;
    distance_create(sale->order);
    const struct model_event *created =
        model_event_at(model_order_at(sale->order, truth_head())->seq);
    sale->deadline_us = events_now_us() + created->at + model_timeout_us - member_wall_us(1);
    model_order_id(sale->order, sale->id);
    model_request_id(FIRST_REQUEST + sale->order, sale->request_id);
    sale->payment = (struct operation){
        .kind = OPERATION_TRANSITION, .id = bytes_text(sale->id), .event = bytes_text("pay")};
    sale->command = (struct command){.kind = COMMAND_GROUP,
                                     .request_id = bytes_text(sale->request_id),
                                     .operations_count = 1,
                                     .operations = &sale->payment};
    return sale;
}

enum model_state
shop_state(const struct sale *sale)
{
    return model_order_at(sale->order, truth_head())->state;
}

enum model_state
shop_await(const struct sale *sale, int64_t until_us)
{
    while (shop_state(sale) == STATE_NEW && events_now_us() < until_us) {
        (void)event_next(until_us);
    }
    return shop_state(sale);
}

/* The payer gives up on a frozen member, and resets the connection. */
static void
send_payment(const struct sale *sale)
{
    const struct request request = {.kind = REQUEST_COMMAND,
                                    .command = &sale->command,
                                    .number = model_number_of(sale->command.request_id),
                                    .connection = sale->order,
                                    .count = 1,
                                    .floor = truth_floor(),
                                    .timeout_us = ATTEMPT_US};
    for (unsigned id = 1; id <= members_count(); id++) {
        if (member_leads(id) && member_stopped_until_us(id) < events_now_us() + ATTEMPT_US) {
            clients_send(id, &request, CLIENT_US);
        }
    }
}

static void
attempt_payment(void *context)
{
    const struct sale *sale = context;
    if (shop_state(sale) != STATE_NEW) {
        return;
    }
    if (events_now_us() == sale->first_attempt_us || events_now_us() >= sale->retry_us) {
        send_payment(sale);
    }
    event_plan(RETRY_US, 0, attempt_payment, context);
}

void
shop_pay(struct sale *sale, int64_t first_attempt_us, int64_t retry_us)
{
    QO_PRE(first_attempt_us < sale->deadline_us);
    sale->first_attempt_us = first_attempt_us;
    sale->retry_us = retry_us;
    event_plan(first_attempt_us - events_now_us(), 0, attempt_payment, sale);
}
