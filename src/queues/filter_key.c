/* See take_query_key() in queues/search.h. The key omits the values that cannot cause a refusal, so
 * that workers share their skips even if each take has its own actor or token. Thread: any. */
#include "queues/search.h"

#include "machine/events.h"
#include "machine/lineage.h"
#include "machine/owners.h"

static bool
checks_actor(const struct machine *latest, const struct take_query *query)
{
    if (query->principal != NULL) {
        const struct machine_sender sender = {query->principal->roles,
                                              query->principal->roles_count, false};
        if (owners_roles(latest, &sender) != 0) {
            return true;
        }
    }
    for (const struct machine *version = latest; version != NULL;
         version = lineage_before(version)) {
        int32_t event = machine_event_find(version, query->take.event);
        if (event >= 0 && machine_event_checks_actor(version, (uint16_t)event)) {
            return true;
        }
    }
    return false;
}

static bool
checks_value(const struct machine *latest, struct bytes event_name, struct attribute sent)
{
    for (const struct machine *version = latest; version != NULL;
         version = lineage_before(version)) {
        int32_t event = machine_event_find(version, event_name);
        int32_t attribute = lineage_find(latest, LINEAGE_ATTRIBUTE, version, sent.name);
        if (event < 0 || attribute < 0) {
            continue; /* This version refuses every value. */
        }
        sent.name = machine_attribute_name(version, (uint16_t)attribute);
        if (machine_event_checks_value(version, (uint16_t)event, &sent)) {
            return true;
        }
    }
    return false;
}

static void
put_optional(struct buf *key, struct bytes value)
{
    buf_put_u8(key, value.data != NULL);
    buf_put_bytes32(key, value);
}

static void
put_rights(struct buf *key, const struct principal *principal, struct bytes machine)
{
    buf_put_u8(key, principal != NULL);
    if (principal != NULL) {
        buf_put_u8(key, principal_covers(principal, machine));
        buf_put_le32(key, principal->roles_count);
        for (uint32_t i = 0; i < principal->roles_count; i++) {
            buf_put_bytes8(key, principal->roles[i]);
        }
    }
}

struct sha256
take_query_key(const struct take_query *query, const struct registry *registry)
{
    const struct take *take = &query->take;
    const struct machine *latest =
        registry_find(registry, REGISTRY_PUBLISHED, take->machine, 0)->machine;
    struct buf key = {0};
    buf_put_le32(&key, machine_version(latest));
    buf_put_le16(&key, take->covers_aliases ? RECORD_NONE : query->state);
    buf_put_bytes8(&key, take->event);
    put_optional(&key, take->match);
    put_optional(&key, query->failed);
    buf_put_bytes8(&key,
                   bytes_make(query->retry_ms, query->retries_count * sizeof query->retry_ms[0]));
    put_rights(&key, query->principal, take->machine);
    put_optional(&key, take->actor.data != NULL && checks_actor(latest, query) ? take->actor
                                                                               : BYTES_NONE);

    struct attributes_iterator attributes = attributes_begin(take->attributes);
    struct attribute sent;
    while (attributes_next(&attributes, &sent)) {
        buf_put_bytes8(&key, sent.name);
        buf_put_u8(&key, (uint8_t)sent.type);
        buf_put_le64(&key, sent.value.size); /* An order near its size limit can refuse it. */
        put_optional(&key, checks_value(latest, take->event, sent) ? sent.value : BYTES_NONE);
    }
    const struct sha256 hash = hash_sha256(buf_bytes(&key));
    buf_free(&key);
    return hash;
}
