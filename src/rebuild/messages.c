/* See messages.h. Thread: any, except for message_send(). */
#include "messages.h"

#include "consensus/parcels.h"

bool
message_send(struct consensus *consensus, uint32_t to, struct buf *message)
{
    QO_PRE(to != 0 && message->size <= QO_LINK_PARCEL_BYTES_MAX);
    bool sent = consensus_send_parcel(consensus, to, PARCEL_REBUILD, buf_bytes(message));
    buf_free(message);
    return sent;
}

/* The receiver creates files with these names, so a name must not lead out of its directory. */
static bool
is_file_name(struct bytes name)
{
    return name.size > 0 && name.size <= STORE_FILE_NAME_MAX && name.data[0] != '.' &&
           memchr(name.data, '/', name.size) == NULL && memchr(name.data, '\0', name.size) == NULL;
}

void
listing_put(struct buf *listing, const struct store_file *file)
{
    QO_PRE(is_file_name(bytes_text(file->name)));
    buf_put_bytes8(listing, bytes_text(file->name));
    buf_put_le64(listing, file->size);
    buf_put_le32(listing, file->mark);
}

bool
listing_next(struct cursor *listing, struct store_file *file_out)
{
    struct bytes name = cursor_bytes8(listing);
    *file_out = (struct store_file){0};
    if (listing->failed || !is_file_name(name)) {
        return false;
    }
    memcpy(file_out->name, name.data, name.size);
    file_out->size = cursor_le64(listing);
    file_out->mark = cursor_le32(listing);
    return !listing->failed;
}
