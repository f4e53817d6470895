/*
 * root: the option --secret-file. With it, quorderctl acts as the principal `root`, which has all
 * rights.
 *
 * A token of root contains the time, and nodes accept it for only five minutes. libquorder reads a
 * token file for each connection. So this module keeps the token in a file in memory, and a thread
 * replaces that file every second. Child processes find the file through QUORDER_TOKEN_FILE.
 *
 * Thread: main.
 */
#ifndef CTL_ROOT_H
#define CTL_ROOT_H

struct root;

/* Makes the libquorder clients of this process and its children act as root, with the cluster's
 * secret in the file `path`. On failure, prints a message and returns NULL. */
struct root *root_open(const char *path);

enum { ROOT_PATH_SIZE = 64 };
/* Like root_open(), but for one client, which gets `path_out` as its token file. Needs /proc.
 * `option` names the secret's file in messages. */
struct root *root_open_private(const char *option, const char *path, char path_out[ROOT_PATH_SIZE]);

/* Returns the likely cause if a node does not accept root's token, and the remedy. */
const char *root_advice(const struct root *root);

/* Stops the thread and removes the token. `root` may be NULL. */
void root_close(struct root *root);

#endif
