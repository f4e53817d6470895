/* See secure.h. Thread: the caller's for secure_choose(), the I/O thread for all others. */
#include "nodes/secure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "address.h"
#include "common/assert.h"
#include "nodes/cluster.h"
#include "tls/stream.h"

/* Copies the option, or the environment variable if the program has not set the option. */
static bool
choose_text(const char *option, const char *variable, char *out, size_t size)
{
    const char *text = option != NULL ? option : getenv(variable);
    int length = snprintf(out, size, "%s", text != NULL ? text : "");
    return length >= 0 && (size_t)length < size;
}

bool
secure_choose(const struct qo_options *options, struct secure *out)
{
    if (!choose_text(options->ca_file, "QUORDER_CA_FILE", out->ca_file, sizeof out->ca_file) ||
        !choose_text(options->cert_file, "QUORDER_CERT_FILE", out->cert_file,
                     sizeof out->cert_file) ||
        !choose_text(options->key_file, "QUORDER_KEY_FILE", out->key_file, sizeof out->key_file) ||
        !choose_text(options->server_name, "QUORDER_SERVER_NAME", out->server_name,
                     sizeof out->server_name)) {
        return false;
    }
    bool has_cert = out->cert_file[0] != '\0', has_key = out->key_file[0] != '\0';
    /* Without `ca_file`, the other options would have no effect: the connection would be plain. */
    return has_cert == has_key &&
           (out->ca_file[0] != '\0' || (!has_cert && out->server_name[0] == '\0'));
}

const char *
secure_begin(struct node *node)
{
    static _Thread_local char why[TLS_WHY_MAX];
    const struct secure *secure = &node->cluster->secure;
    struct host_port parts;
    if (secure->ca_file[0] == '\0') {
        return NULL;
    }
    bool has_cert = secure->cert_file[0] != '\0';
    const struct tls_files files = {.cert = has_cert ? secure->cert_file : NULL,
                                    .key = has_cert ? secure->key_file : NULL,
                                    .ca = secure->ca_file};
    struct tls_context *context = tls_context_for_client(&files, why);
    if (context == NULL) {
        return why;
    }
    bool valid = address_parse(bytes_text(node->address), &parts);
    QO_ASSERT(valid && node->tls == NULL && node->sealed.size == 0);
    node->tls = tls_dial(context, secure->server_name[0] != '\0' ? secure->server_name : parts.host,
                         &node->sealed);
    tls_context_free(context);
    return NULL;
}

const char *
secure_receive(struct node *node, struct bytes received)
{
    switch (tls_receive(node->tls, received, &node->in, &node->sealed)) {
    case TLS_CONTINUES:
        return NULL;
    case TLS_ENDED:
        return "the node closed the connection";
    case TLS_FAILED:
        return tls_why(node->tls);
    }
    return NULL;
}

void
secure_seal(struct node *node)
{
    if (node->sealed.size > 0 || node->out.size == 0 || !tls_is_open(node->tls)) {
        return;
    }
    QO_ASSERT(node->out_at == 0);
    tls_send(node->tls, buf_bytes(&node->out), &node->sealed);
    node->written += node->out.size;
    buf_clear(&node->out);
}

bool
secure_has_output(const struct node *node)
{
    return node->sealed.size > 0 || (node->out.size > 0 && tls_is_open(node->tls));
}

void
secure_end(struct node *node)
{
    tls_free(node->tls);
    node->tls = NULL;
    buf_free(&node->sealed);
    node->sealed_at = 0;
}
