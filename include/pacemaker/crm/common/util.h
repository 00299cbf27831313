/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: booleans, lengths of time, versions, users and flags.
 *
 * The caller frees results of the type `char *` with free(3).
 */
#ifndef PACEMAKER_CRM_COMMON_UTIL_H_DEFINED
#define PACEMAKER_CRM_COMMON_UTIL_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/types.h>

#include <crm/common/acl.h>
#include <crm/common/actions.h>
#include <crm/common/agents.h>
#include <crm/common/results.h>
#include <crm/common/scores.h>
#include <crm/lrmd.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The states of a process on a node. */
#define ONLINESTATUS "online"
#define OFFLINESTATUS "offline"

/* The timeout of an action that has none in the configuration. */
#define CRM_DEFAULT_OP_TIMEOUT_S "20s"

/* Returns whether a text is "true", "on", "yes", "y" or "1", in any case. */
gboolean crm_is_true(const char *s);

/* Stores the value of such a text, or of "false", "off", "no", "n" or "0", and returns 1. Returns -1 for other texts. */
int crm_str_to_boolean(const char *s, int *ret);

/* Converts a number with an optional unit (us, ms, s, m or h; s by default) to milliseconds. Negative for an invalid text. */
long long crm_get_msec(const char *input);

/* Formats a string as printf(3) does. The caller frees it with free(3). */
char *crm_strdup_printf(char const *format, ...) G_GNUC_PRINTF(1, 2);

/* Converts a time as crm_get_msec() reads it, or a duration of ISO 8601, to milliseconds. An invalid one gives 0 and EINVAL. */
guint crm_parse_interval_spec(const char *input);

/* Removes the newlines at the end of a string, and returns that string. */
char *crm_strip_trailing_newline(char *str);

/* Returns the name of the parameter in which agents get a meta-attribute: "CRM_meta_on_fail" for "on-fail". */
char *crm_meta_name(const char *field);

/* Returns the value of that parameter in a table of strings, or NULL. */
const char *crm_meta_value(GHashTable *hash, const char *field);

/* Returns the name of this host. */
char *pcmk_hostname(void);

/* Returns whether a name is that of one of pacemaker's daemons. */
bool crm_is_daemon_name(const char *name);

#ifdef HAVE_GNUTLS_GNUTLS_H
/* Initialises GnuTLS, and ignores SIGPIPE. */
void crm_gnutls_global_init(void);
#endif

/*
 * Returns the name of the node attribute with a resource's promotion score. The default for `rsc_id` is OCF_RESOURCE_INSTANCE.
 * Returns NULL without either.
 */
char *pcmk_promotion_score_name(const char *rsc_id);

/* Returns the port of remote nodes: PCMK_remote_port, or 3121. */
int crm_default_remote_port(void);

/* Compares versions such as "3.16.1" number by number. Returns -1, 0 or 1. NULL is lower than any version. */
int compare_version(const char *version1, const char *version2);

/* Returns the MD5 checksum of a string in hexadecimal. NULL counts as empty. */
char *crm_md5sum(const char *buffer);

/* Returns a new random UUID. */
char *crm_generate_uuid(void);

/* Store the ids of a user, or of the cluster's user, where they are not NULL. Return a legacy code. */
int crm_user_lookup(const char *name, uid_t *uid, gid_t *gid);
int pcmk_daemon_user(uid_t *uid, gid_t *gid);

/* Returns whether at least one of the flags is set. */
static inline bool pcmk_any_flags_set(uint64_t flag_group, uint64_t flags_to_check)
{
	return (flags_to_check & flag_group) > 0;
}

/* Return whether none of the flags is missing. */
static inline bool pcmk_all_flags_set(uint64_t flag_group, uint64_t flags_to_check)
{
	return !pcmk_any_flags_set(~flag_group, flags_to_check);
}
#define pcmk_is_set(g, f) pcmk_all_flags_set(g, f)

/*
 * Converts a time as crm_get_msec() reads it, or a duration of ISO 8601, to milliseconds. Stores them unless `result_ms` is NULL.
 * NULL and invalid texts give 0. Returns a standard code.
 */
int pcmk_parse_interval_spec(const char *input, guint *result_ms);

/* Frees what the library holds, and closes the log. */
void pcmk_common_cleanup(void);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/util_compat.h>
#endif

/* Last, because it includes crm/crm.h, which needs this header. */
#include <crm/common/nvpair.h>

#endif
