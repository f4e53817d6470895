qo_module(machine
    SOURCES
        compile.c events.c machine.c outline.c
        analysis/dates.c analysis/probe.c analysis/probe_clocks.c analysis/probe_ends.c
        analysis/records.c analysis/spending.c
        checks/check.c checks/check_event.c checks/check_owners.c checks/check_timeout.c checks/fit.c
        checks/held.c checks/influence.c checks/links.c
        checks/reach.c checks/warn.c checks/warn_others.c checks/warn_rules.c checks/warn_senders.c
        checks/warn_totals.c checks/warn_values.c
        decide/amend.c decide/calendar.c decide/counts.c decide/decide.c decide/decide_rules.c decide/effects.c
        decide/empty.c decide/evaluate.c decide/lists.c decide/match.c
        decide/names.c decide/owners.c decide/result.c decide/roles.c decide/uses.c
        decide/local.c decide/value.c decide/zone.c versions/translate.c
        language/additions.c language/code.c language/decode.c language/decode_rule.c language/definition.c
        language/diagram.c language/encode.c language/findings.c language/finish.c
        language/decode_zones.c language/read_calendars.c language/time_calls.c
        language/formula.c language/quantity.c language/read.c language/read_attribute.c
        language/read_event.c language/read_owners.c language/read_resources.c language/read_rule.c language/read_state.c
        language/read_values.c language/scalars.c language/term.c language/tree.c language/words.c language/read_migrate.c
            versions/aliases.c versions/assured.c versions/compare.c versions/holder.c versions/link.c versions/migrate.c versions/replaces.c
        versions/calendars.c versions/changes.c versions/excerpt.c zones/tzif.c zones/zones.c
    HEADERS
        include/machine/diagram.h include/machine/machine.h include/machine/outline.h include/machine/owners.h
        include/machine/changes.h include/machine/events.h include/machine/links.h include/machine/translate.h
        include/machine/match.h include/machine/probe.h include/machine/rules.h include/machine/types.h
            include/machine/dates.h include/machine/holder.h include/machine/lineage.h include/machine/replaces.h
        include/machine/zones.h
    USES_IN_HEADERS common
    USES wire
    LINKS PkgConfig::YAML)
