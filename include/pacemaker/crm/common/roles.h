/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Roles of resources. */
#ifndef PACEMAKER_CRM_COMMON_ROLES_H_DEFINED
#define PACEMAKER_CRM_COMMON_ROLES_H_DEFINED

#ifdef __cplusplus
extern "C" {
#endif

#define PCMK_ROLE_STOPPED "Stopped"
#define PCMK_ROLE_STARTED "Started"
#define PCMK_ROLE_UNPROMOTED "Unpromoted"
#define PCMK_ROLE_PROMOTED "Promoted"

/* Roles of a resource, from the least to the most active. */
enum rsc_role_e {
    RSC_ROLE_UNKNOWN = 0,
    RSC_ROLE_STOPPED = 1,
    RSC_ROLE_STARTED = 2,
    RSC_ROLE_UNPROMOTED = 3,
    RSC_ROLE_PROMOTED = 4,
#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
    RSC_ROLE_SLAVE = RSC_ROLE_UNPROMOTED,
    RSC_ROLE_MASTER = RSC_ROLE_PROMOTED,
#endif
    /* The names of 2.1.7 and later. */
    pcmk_role_unknown = RSC_ROLE_UNKNOWN,
    pcmk_role_stopped = RSC_ROLE_STOPPED,
    pcmk_role_started = RSC_ROLE_STARTED,
    pcmk_role_unpromoted = RSC_ROLE_UNPROMOTED,
    pcmk_role_promoted = RSC_ROLE_PROMOTED,
};

/* Returns the constant name of a role, or "Unknown". */
const char *pcmk_role_text(enum rsc_role_e role);

/* Returns the role with a name, also for "Master" and "Slave". Ignores case. NULL and other names give pcmk_role_unknown. */
enum rsc_role_e pcmk_parse_role(const char *role);

#ifdef __cplusplus
}
#endif

#endif
