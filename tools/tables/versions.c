/* Selects the version of the machine with which a record is read. Thread: main. */
#include "records_state.h"

bool
records_use_machine(struct records *records, const struct machine *machine)
{
    records->machine = machine;
    columns_free(&records->columns);
    return columns_make(&records->columns, machine, records->options);
}

void
records_use_file_version(struct records *records, struct record *record, json_t *object)
{
    const struct record_options *options = records->options;
    long long version = record->file_version;
    if (version <= 0) {
        (void)record_reject(record, "`machine_version` is missing, or is not a positive integer");
        return;
    }
    const struct machine *machine =
        options->find_version(options->context, records->machine_name, (uint64_t)version);
    if (machine == NULL) {
        (void)record_reject(
            record,
            "cannot fetch version %lld of '%s'; if it is missing, store it with `quorderctl "
            "machine put` before any later version",
            version, records->machine_name);
        return;
    }
    if (machine != records->machine) {
        (void)records_use_machine(records, machine); /* There are no maps. */
    }
    /* No survey has reported unknown keys, because a survey knows only one version. */
    const char *name = NULL;
    json_t *unused = NULL, *attributes = json_object_get(object, "attributes");
    json_object_foreach(attributes, name, unused)
    {
        if (machine_attribute_find(machine, bytes_text(name)) < 0) {
            (void)record_reject(record, "version %lld of '%s' has no attribute '%.*s'", version,
                                records->machine_name, (int)QO_NAME_MAX, name);
        }
    }
}
