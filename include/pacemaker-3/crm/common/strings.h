/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: booleans and lengths of time in texts, and formatted strings.
 */
#ifndef PACEMAKER_CRM_COMMON_STRINGS_H_DEFINED
#define PACEMAKER_CRM_COMMON_STRINGS_H_DEFINED

#include <glib.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns whether a text is "true", "on", "yes", "y" or "1", in any case. */
gboolean crm_is_true(const char *s);

/* Stores the value of such a text, or of "false", "off", "no", "n" or "0", and returns 1. Returns -1 for other texts. */
int crm_str_to_boolean(const char *s, int *ret);

/* Converts a number with an optional unit (us, ms, s, m or h; s by default) to milliseconds. Negative for an invalid text. */
long long crm_get_msec(const char *input);

/* Formats a string as printf(3) does. The caller frees it with free(3). */
char *crm_strdup_printf(char const *format, ...) G_GNUC_PRINTF(1, 2);

/*
 * Converts a time as crm_get_msec() reads it, or a duration of ISO 8601, to milliseconds. Stores them unless `result_ms` is NULL.
 * NULL and invalid texts give 0. Returns a standard code.
 */
int pcmk_parse_interval_spec(const char *input, guint *result_ms);

#ifdef __cplusplus
}
#endif

#endif
