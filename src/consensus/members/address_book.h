/*
 * address_book: the file DIRECTORY/members, which has the ids and addresses of all members. A
 * starting node uses it until the log provides this information. The file has a checksum
 * (files/checked.h). Format of a member: id:le32, address:bytes16. Thread: the loop.
 */
#ifndef CONSENSUS_MEMBERS_ADDRESS_BOOK_H
#define CONSENSUS_MEMBERS_ADDRESS_BOOK_H

#include "links/transport.h"

/* Replaces the file. After a crash it may have the previous contents. Ignores errors: if the disk
 * has failed, the next write to the log will end the process anyway. */
void address_book_write(const char *directory, const struct transport_member *members,
                        uint32_t count);
/* Decodes the id and address of one member in the format above, which is also used in messages
 * between members (news.c). Returns false if the bytes are invalid. */
bool address_book_read_member(struct cursor *cursor, struct transport_member *member_out);
/* Returns the number of members, or 0 if the file is missing or damaged. */
uint32_t address_book_read(const char *directory, struct transport_member members[QO_MEMBERS_MAX]);

#endif
