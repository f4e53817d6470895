/*
 * member_install: when a simulated member starts, installs the state that it has fetched from
 * another member. src/consensus/start/install.h describes the installation. The simulator runs the
 * same steps as a real node (install_steps.h), but on the simulated files of media_files.c, and on
 * a second simulated disk for the new log. The simulator links this file instead of install.c and
 * fetched_state.c. Thread: the simulator has only one. Called inside member_run().
 */
#ifndef SIMULATION_MEMBER_INSTALL_H
#define SIMULATION_MEMBER_INSTALL_H

/* Called when the member crashes: interrupts the pending writes of the new log. */
void member_install_crash(unsigned id);

#endif
