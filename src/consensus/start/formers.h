/*
 * formers: the file DIRECTORY/formers (files/checked.h), which lists the clusters from which this
 * member was recovered, so that it can stop their members (links/links.h). Each has the format
 * origin:le64 cluster_id:bytes8. A backup does not contain the file, and a restore does not write
 * it. Thread: main; blocks on disk.
 */
#ifndef CONSENSUS_START_FORMERS_H
#define CONSENSUS_START_FORMERS_H

#include "consensus/consensus.h"
#include "links/links.h"

#define FORMERS_FILE "formers"

/* Returns an empty list if the file is missing. Ends the process if it is damaged. */
struct former_clusters formers_read(const char *directory);

/* Adds the cluster of `identity`. If the list is full, drops the oldest cluster. On failure,
 * returns false and sets errno. */
bool formers_add(const char *directory, const struct consensus_identity *identity);

#endif
