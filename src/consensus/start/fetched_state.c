/* See fetched_state.h. Thread: any that may block on disk. */
#include "fetched_state.h"

#include <stdio.h>

#include "common/directory.h"
#include "consensus/consensus.h"
#include "files/path.h"

static const char start_name[] = "start";
static const uint32_t start_magic = 0x31425251; /* "QRB1" */

void
consensus_incoming_path(const char *directory, char path_out[QO_PATH_MAX + 1])
{
    path_in(directory, INCOMING_DIRECTORY, path_out);
}

/* The rename of the directory is the commit point: after it, the node installs the fetched state at
 * its next start. If the node crashes before the rename, it treats the files as an incomplete
 * download. */
bool
consensus_prepare_install(const char *directory, struct bytes start)
{
    char incoming[QO_PATH_MAX], ready[QO_PATH_MAX];
    path_in(directory, INCOMING_DIRECTORY, incoming);
    path_in(directory, READY_DIRECTORY, ready);
    return checked_write(incoming, start_name, start_magic, start) && directory_sync(incoming) &&
           rename(incoming, ready) == 0 && directory_sync(directory);
}

bool
fetched_state_read_start(const char *ready_path, uint8_t file[CHECKED_BYTES_MAX],
                         struct bytes *start_out)
{
    return checked_read(ready_path, start_name, start_magic, file, start_out);
}

bool
fetched_state_remove(const char *directory)
{
    char incoming[QO_PATH_MAX], ready[QO_PATH_MAX];
    path_in(directory, INCOMING_DIRECTORY, incoming);
    path_in(directory, READY_DIRECTORY, ready);
    bool removed = tree_remove(incoming);
    return tree_remove(ready) && removed;
}
