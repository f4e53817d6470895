qo_module(apply
    SOURCES
        access.c apply.c audit.c cache.c change.c claims.c decide.c definition.c digest.c effects.c entry.c
        events.c forget.c forget_due.c group.c indexes.c keep.c level.c light.c member.c movements.c order.c overlay.c pages.c personal.c read_ahead.c refusals.c
        request_content.c request_ids.c resource.c step.c take.c timeouts.c timer.c trial.c uniques.c warm.c
            amend.c hazards.c migration.c
        consumers/command.c consumers/consumer.c consumers/done.c consumers/errors.c consumers/lease.c
        consumers/options.c consumers/parked.c consumers/removal.c consumers/rows.c
    HEADERS include/apply/apply.h include/apply/audit.h include/apply/consumer.h include/apply/entry.h
        include/apply/forget_due.h include/apply/movements.h include/apply/personal.h include/apply/refusals.h include/apply/trial.h
            include/apply/hazards.h include/apply/migration.h
    USES_IN_HEADERS common machine store
    USES wire)
