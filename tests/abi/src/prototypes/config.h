/* The settings of upstream's `configure` that its internal headers need. */
#define _GNU_SOURCE
#define HAVE_ALPHASORT 1
#define HAVE_GNUTLS_GNUTLS_H 1
#define HAVE_STRCHRNUL 1
#define HAVE_STRERROR 1
#define HAVE_STRNDUP 1
#define HAVE_STRNLEN 1
#include <crm_config.h>
