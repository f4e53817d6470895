/* settings: builds the configuration of librdkafka from defaults and --kafka-config. Thread: any.
 */
#ifndef RELAY_KAFKA_SETTINGS_H
#define RELAY_KAFKA_SETTINGS_H

#include <librdkafka/rdkafka.h>

#include "relay.h"

/* Returns NULL after logging an error in the file. The file is read for each client, so that a new
 * password needs no restart. With `warns`, logs the lines that the relay overrides. */
rd_kafka_conf_t *kafka_settings(const struct relay *relay, rd_kafka_type_t type, bool warns);

#endif
