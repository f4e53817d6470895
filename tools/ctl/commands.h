/*
 * commands: the table of all commands of quorderctl.
 *
 * Each row of the table has a command's name, its help, the options that it accepts, and the
 * function that runs it. The help, the validation of the command line and shell completion all use
 * this table. A command's function prints the result to standard output in the requested format,
 * prints everything else to standard error, and returns the exit status.
 *
 * Thread: main.
 */
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

struct ctl;

enum { COMMAND_OPTIONS_MAX = 24 };

struct command {
    const char *noun, *verb; /* `verb` is "" for a command of one word. */
    const char *arguments;   /* Their names, such as "ID EVENT"; "" if there are none. */
    int arguments_min, arguments_max;
    int options[COMMAND_OPTIONS_MAX]; /* Its keys of cli/options.def, followed by zeros. */
    const char *summary;
    /* The end of the command's help: example command lines, optionally followed by explanations.
     * Each line ends with '\n'. */
    const char *examples;
    int (*run)(struct ctl *ctl);
};

extern const struct command commands[];
extern const uint32_t commands_count;

/* `key` is from cli/options.def. */
bool command_has_option(const struct command *command, int key);

/* Returns the name of the argument at index `place`: "EVENT" for index 1 of "ID EVENT". Returns an
 * empty string if `arguments` has too few words. */
struct bytes command_argument_name(const struct command *command, int place);

int run_order_create(struct ctl *ctl);
int run_order_transition(struct ctl *ctl);
int run_order_get(struct ctl *ctl);
int run_order_history(struct ctl *ctl);
int run_order_list(struct ctl *ctl);
int run_order_count(struct ctl *ctl);
int run_order_take(struct ctl *ctl);
int run_order_amend(struct ctl *ctl);
int run_order_undo(struct ctl *ctl);
int run_order_repair(struct ctl *ctl);
int run_order_refusals(struct ctl *ctl);
int run_order_forget(struct ctl *ctl);
int run_order_forgotten(struct ctl *ctl);
int run_order_batch(struct ctl *ctl);
int run_order_import(struct ctl *ctl);
int run_order_send(struct ctl *ctl);
int run_order_export(struct ctl *ctl);
int run_machine_check(struct ctl *ctl);
int run_machine_test(struct ctl *ctl);
int run_machine_generate(struct ctl *ctl);
int run_machine_plan(struct ctl *ctl);
int run_machine_put(struct ctl *ctl);
int run_machine_migrate(struct ctl *ctl);
int run_machine_list(struct ctl *ctl);
int run_machine_get(struct ctl *ctl);
int run_machine_graph(struct ctl *ctl);
int run_machine_import(struct ctl *ctl);
int run_resource_put(struct ctl *ctl);
int run_keep_status(struct ctl *ctl);
int run_keep_hold(struct ctl *ctl);
int run_keep_release(struct ctl *ctl);
int run_resource_get(struct ctl *ctl);
int run_resource_list(struct ctl *ctl);
int run_resource_history(struct ctl *ctl);
int run_consumer_put(struct ctl *ctl);
int run_consumer_update(struct ctl *ctl);
int run_consumer_list(struct ctl *ctl);
int run_consumer_status(struct ctl *ctl);
int run_consumer_secret(struct ctl *ctl);
int run_consumer_run(struct ctl *ctl);
int run_consumer_retry(struct ctl *ctl);
int run_consumer_skip(struct ctl *ctl);
int run_consumer_replay(struct ctl *ctl);
int run_consumer_reset(struct ctl *ctl);
int run_consumer_stop(struct ctl *ctl);
int run_consumer_start(struct ctl *ctl);
int run_consumer_remove(struct ctl *ctl);
int run_access_put(struct ctl *ctl);
int run_access_token(struct ctl *ctl);
int run_access_remove(struct ctl *ctl);
int run_access_list(struct ctl *ctl);
int run_access_on(struct ctl *ctl);
int run_access_off(struct ctl *ctl);
int run_audit_list(struct ctl *ctl);
int run_feed_tail(struct ctl *ctl);
int run_keep_clean(struct ctl *ctl);
int run_cluster_status(struct ctl *ctl);
int run_cluster_connections(struct ctl *ctl);
int run_cluster_open(struct ctl *ctl);
int run_cluster_upgrade(struct ctl *ctl);
int run_timeouts_pause(struct ctl *ctl);
int run_timeouts_resume(struct ctl *ctl);
int run_clock_accept(struct ctl *ctl);
int run_member_list(struct ctl *ctl);
int run_member_remove(struct ctl *ctl);
int run_member_promote(struct ctl *ctl);
int run_member_demote(struct ctl *ctl);
int run_member_replace(struct ctl *ctl);
int run_member_move(struct ctl *ctl);
int run_member_rebuild(struct ctl *ctl);
int run_leader_transfer(struct ctl *ctl);
int run_backup_create(struct ctl *ctl);
int run_backup_download(struct ctl *ctl);
int run_backup_verify(struct ctl *ctl);
int run_backup_drill(struct ctl *ctl);
int run_backup_follow(struct ctl *ctl);
int run_cert_ca(struct ctl *ctl);
int run_cert_make(struct ctl *ctl);
int run_clock_advance(struct ctl *ctl);
int run_ping(struct ctl *ctl);
int run_completion(struct ctl *ctl);

#endif
