/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The tickets that cluster_status() reads. */
#ifndef PACEMAKER_CRM_COMMON_TICKETS_H_DEFINED
#define PACEMAKER_CRM_COMMON_TICKETS_H_DEFINED

#include <sys/types.h>
#include <glib.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The state of a ticket. */
typedef struct pe_ticket_s {
    char *id;
    gboolean granted;
    time_t last_granted; /* -1 if unknown */
    gboolean standby;
    GHashTable *state;   /* all attributes by name */
} pe_ticket_t;
typedef struct pe_ticket_s pcmk_ticket_t;

#ifdef __cplusplus
}
#endif

#endif
