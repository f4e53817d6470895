/* Finds when a chain of certificates expires. See private.h. Thread: any. */
#include <openssl/x509v3.h>
#include <time.h>

#include "private.h"

enum { ISSUERS_MAX = 16 }; /* Ends the search if authorities have signed each other. */

static int64_t
read_not_after(const X509 *certificate)
{
    struct tm time;
    bool valid = ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1;
    return valid ? (int64_t)timegm(&time) : 0;
}

/* Returns the issuer of `certificate`, or NULL. A renewed authority may be listed twice; the one
 * that expires later counts. */
static X509 *
find_issuer(X509 *certificate, const STACK_OF(X509) * candidates)
{
    X509 *found = NULL;
    for (int i = 0; i < sk_X509_num(candidates); i++) {
        X509 *candidate = sk_X509_value(candidates, i);
        if (X509_check_issued(candidate, certificate) == X509_V_OK &&
            (found == NULL || read_not_after(candidate) > read_not_after(found))) {
            found = candidate;
        }
    }
    return found;
}

int64_t
tls_expiry_with_issuers(X509 *certificate, const STACK_OF(X509) * candidates)
{
    int64_t earliest_s = INT64_MAX;
    for (int i = 0; certificate != NULL && i <= ISSUERS_MAX; i++) {
        int64_t expiry_s = read_not_after(certificate);
        earliest_s = expiry_s < earliest_s ? expiry_s : earliest_s;
        certificate = find_issuer(certificate, candidates);
    }
    return earliest_s;
}

int64_t
tls_earliest_expiry(const STACK_OF(X509) * chain, const STACK_OF(X509) * candidates)
{
    int64_t earliest_s = INT64_MAX;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        int64_t expiry_s = tls_expiry_with_issuers(sk_X509_value(chain, i), candidates);
        earliest_s = expiry_s < earliest_s ? expiry_s : earliest_s;
    }
    return earliest_s;
}
