/*
 * option_set: a set of options, with one bit for each. OWN() in ctl.h returns the bit of an option.
 *
 * Thread: any.
 */
#ifndef CTL_OPTION_SET_H
#define CTL_OPTION_SET_H

__extension__ typedef unsigned __int128 option_set;

#endif
