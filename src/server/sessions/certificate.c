/* See certificate.h. Thread: loop; read_files() on a thread of libuv's pool. */
#include "certificate.h"

#include "common/assert.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/log.h"
#include "tls/watch.h"

struct certificate {
    struct node *node;
    struct tls_context *context;
    uv_timer_t timer;

    /* While `work` is in progress, only its thread uses these fields. */
    uv_work_t work;
    struct tls_watch watch;
    struct tls_context *next; /* NULL if the files have not changed or are invalid. */
    char why[TLS_WHY_MAX];    /* Empty unless the files are invalid. */
};

static void
read_files(uv_work_t *work)
{
    struct certificate *certificate = work->data;
    certificate->next = tls_watch_check(&certificate->watch, certificate->why);
}

static void
use_files(struct certificate *certificate)
{
    if (certificate->next != NULL) {
        tls_context_free(certificate->context);
        certificate->context = certificate->next;
        certificate->next = NULL;
        int64_t left_s = tls_context_expiry_s(certificate->context) - clock_wall_us() / 1000000;
        log_line(left_s > 0 ? LOG_INFO : LOG_WARN,
                 left_s > 0 ? "certificate_used" : "certificate_expired", "file=%s days_left=%lld",
                 certificate->node->options.tls.cert, (long long)(left_s / (24 * 3600)));
    } else if (certificate->why[0] != '\0') {
        log_line(LOG_WARN, "certificate_unusable", "why=%s",
                 log_quote(bytes_text(certificate->why)).text);
    }
}

static void
on_files_read(uv_work_t *work, int status)
{
    struct certificate *certificate = work->data;
    QO_ASSERT(status == 0);
    use_files(certificate);
    (void)uv_timer_again(&certificate->timer);
}

static void
check_files(uv_timer_t *timer)
{
    struct certificate *certificate = timer->data;
    (void)uv_timer_stop(timer);
    int failed =
        uv_queue_work(&certificate->node->loop, &certificate->work, read_files, on_files_read);
    QO_ASSERT(failed == 0);
}

struct certificate *
certificate_open(struct node *node)
{
    if (node->options.tls.cert == NULL) {
        return NULL;
    }
    struct certificate *certificate = mem_zalloc(sizeof *certificate);
    certificate->node = node;
    certificate->watch.files = node->options.tls;
    certificate->work.data = certificate;
    read_files(&certificate->work);
    if (certificate->next == NULL) {
        qo_fatal(FATAL_CONFIG, "%s", certificate->why);
    }
    use_files(certificate);
    (void)uv_timer_init(&node->loop, &certificate->timer);
    certificate->timer.data = certificate;
    (void)uv_timer_start(&certificate->timer, check_files, QO_TLS_FILES_MS, QO_TLS_FILES_MS);
    return certificate;
}

const struct tls_context *
certificate_context(const struct certificate *certificate)
{
    return certificate->context;
}
