/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated parts of liblrmd. Included by crm/lrmd.h. */
#ifndef PACEMAKER_CRM_LRMD_COMPAT_H_DEFINED
#define PACEMAKER_CRM_LRMD_COMPAT_H_DEFINED

#ifdef __cplusplus
extern "C" {
#endif

/* Compares two versions of the protocol number by number. Returns -1, 0 or 1. */
int lrmd_compare_versions(const char *version1, const char *version2);

/* Whether a peer with this protocol version can transfer schemas. */
#define LRMD_SUPPORTS_SCHEMA_XFER(x) (lrmd_compare_versions("1.2", (x)) <= 0)

#ifdef __cplusplus
}
#endif

#endif
