qo_module(apply
    SOURCES
        apply.c digest.c entry.c forecast.c light.c trial.c
        cache/cache.c cache/overlay.c cache/read_ahead.c cache/warm.c
        cluster/access.c cluster/audit.c cluster/level.c cluster/member.c cluster/pause.c
        consumers/command.c consumers/consumer.c consumers/done.c consumers/errors.c consumers/lease.c
        consumers/options.c consumers/parked.c consumers/removal.c consumers/rows.c
        orders/change.c orders/decide.c orders/effects.c orders/events.c orders/group.c orders/indexes.c
        orders/order.c orders/refusals.c orders/step.c orders/take.c orders/timeouts.c orders/timer.c
        orders/refused_ids.c orders/take_items.c orders/uniques.c
        request_ids/pages.c request_ids/request_content.c request_ids/request_ids.c request_ids/undone.c
        resources/claims.c resources/movements.c resources/resource.c
        retention/forget.c retention/forget_due.c retention/keep.c retention/personal.c
        versions/amend.c versions/definition.c versions/hazards.c versions/migration.c
        versions/origin.c versions/schedule.c
    HEADERS
        include/apply/apply.h include/apply/audit.h include/apply/consumer.h include/apply/entry.h
        include/apply/forget_due.h include/apply/hazards.h include/apply/migration.h
        include/apply/movements.h include/apply/personal.h include/apply/refusals.h
        include/apply/forecast.h include/apply/take.h include/apply/trial.h
    USES_IN_HEADERS common machine store
    USES wire)
