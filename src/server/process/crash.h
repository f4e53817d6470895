/*
 * crash: names the log entry during which the process has ended, for `quorderd recover --until`.
 *
 * Assertions and qo_fatal() log the entry themselves (common/assert.h). This module logs it for
 * signals such as SIGSEGV. No handler runs after a stack overflow, or if the kernel kills the node
 * for its memory. So threads also write their position to the file DIRECTORY/executing, and the
 * next start logs it. The file is mapped, which avoids a system call for each command. It is never
 * synced, and no decision depends on it.
 *
 * Thread: loop, except crash_record_thread().
 */
#ifndef SERVER_PROCESS_CRASH_H
#define SERVER_PROCESS_CRASH_H

/* Logs the position at which the previous process has ended, if any, and installs the signal
 * handlers. The directory must be locked. */
void crash_open(const char *directory);

/* Makes the calling thread write its position to the file, until assert_mirror_position(NULL). The
 * first write after the kernel has saved the page can wait for the disk. */
void crash_record_thread(void);

/* Removes the position of a stopped node, because a recovery uses its index for another entry. */
void crash_forget(const char *directory);

#endif
