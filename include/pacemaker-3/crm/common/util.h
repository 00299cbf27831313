/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: versions, users, checksums and flags.
 *
 * The caller frees results of the type `char *` with free(3).
 */
#ifndef PACEMAKER_CRM_COMMON_UTIL_H_DEFINED
#define PACEMAKER_CRM_COMMON_UTIL_H_DEFINED

#include <glib.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/types.h>

#include <crm/common/acl.h>
#include <crm/common/actions.h>
#include <crm/common/agents.h>
#include <crm/common/nvpair.h>
#include <crm/common/results.h>
#include <crm/common/scores.h>
#include <crm/common/strings.h>

#ifdef __cplusplus
extern "C" {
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

/* Returns the MD5 checksum of a string in hexadecimal. Returns NULL for NULL. */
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

/* Frees what the library holds, and closes the log. */
void pcmk_common_cleanup(void);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/util_compat.h>
#endif

#endif
