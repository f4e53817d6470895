/* See url.h. Thread: any. */
#include "url.h"

#include <curl/curl.h>

#include "common/assert.h"
#include "tools/times.h"

/* The value of a hexadecimal digit, or -1. */
static int
hex_digit(uint8_t digit)
{
    return digit >= '0' && digit <= '9'   ? digit - '0'
           : digit >= 'a' && digit <= 'f' ? digit - 'a' + 10
           : digit >= 'A' && digit <= 'F' ? digit - 'A' + 10
                                          : -1;
}

char *
url_decode(struct bytes text)
{
    char *out = mem_alloc(text.size + 1);
    size_t used = 0;
    for (size_t i = 0; i < text.size; i++) {
        int value = text.data[i];
        if (value == '%') {
            bool whole = i + 2 < text.size;
            int high = whole ? hex_digit(text.data[i + 1]) : -1;
            int low = whole ? hex_digit(text.data[i + 2]) : -1;
            value = high < 0 || low < 0 ? 0 : high * 16 + low;
            i += 2;
        }
        if (value == 0) {
            mem_free(out);
            return NULL;
        }
        out[used++] = (char)value;
    }
    out[used] = '\0';
    return out;
}

void
url_encode(struct buf *out, const char *text)
{
    char *encoded = curl_easy_escape(NULL, text, 0);
    QO_ASSERT(encoded != NULL);
    buf_append(out, encoded, strlen(encoded));
    curl_free(encoded);
}

bool
url_read_time(const char *text, int64_t *us_out)
{
    char whole[] = "2026-12-24T18:00:00.000000000+01:00";
    size_t size = strlen(text);
    if (size >= sizeof whole) {
        return false;
    }
    for (size_t i = 0; i <= size; i++) {
        whole[i] = text[i] == ' ' ? '+' : text[i];
    }
    return time_read_iso(bytes_text(whole), us_out);
}
