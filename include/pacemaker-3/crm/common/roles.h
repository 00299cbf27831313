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

/* From the least to the most active. */
enum rsc_role_e {
    pcmk_role_unknown = 0,
    pcmk_role_stopped = 1,
    pcmk_role_started = 2,
    pcmk_role_unpromoted = 3,
    pcmk_role_promoted = 4,
};

/* Returns the constant name of a role, or "Unknown". */
const char *pcmk_role_text(enum rsc_role_e role);

/* Returns the role with a name, also for "Master" and "Slave". Ignores case. NULL and other names give pcmk_role_unknown. */
enum rsc_role_e pcmk_parse_role(const char *role);

#ifdef __cplusplus
}
#endif

#endif
