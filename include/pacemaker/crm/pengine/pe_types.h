/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The structures of libpe_status, from crm/common/scheduler.h, and their flags.
 *
 * A working set owns all that it points to, unless a field says otherwise.
 *
 * Systole has no scheduler in a library. Fields that are marked as unused stay NULL or 0, and no function creates an action.
 */
#ifndef PACEMAKER_CRM_PENGINE_PE_TYPES_H_DEFINED
#define PACEMAKER_CRM_PENGINE_PE_TYPES_H_DEFINED

#include <stdbool.h>
#include <sys/types.h>
#include <libxml/tree.h>
#include <glib.h>

#include <crm/common/iso8601.h>
#include <crm/common/scheduler.h>
#include <crm/pengine/common.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Flags of a working set that cluster_status() sets. Most stand for the cluster option with a similar name. */
#define pe_flag_have_quorum (1ULL << 0)
#define pe_flag_symmetric_cluster (1ULL << 1)
#define pe_flag_maintenance_mode (1ULL << 3)
#define pe_flag_stonith_enabled (1ULL << 4)
#define pe_flag_have_stonith_resource (1ULL << 5)     /* set it before the call to assume a fence device */
#define pe_flag_enable_unfencing (1ULL << 6)          /* a resource needs or provides unfencing */
#define pe_flag_concurrent_fencing (1ULL << 7)
#define pe_flag_stop_rsc_orphans (1ULL << 8)
#define pe_flag_stop_action_orphans (1ULL << 9)
#define pe_flag_stop_everything (1ULL << 10)
#define pe_flag_start_failure_fatal (1ULL << 12)
#define pe_flag_remove_after_stop (1ULL << 13)
#define pe_flag_startup_fencing (1ULL << 14)
#define pe_flag_shutdown_lock (1ULL << 15)
#define pe_flag_startup_probes (1ULL << 16)
#define pe_flag_have_status (1ULL << 17)              /* cluster_status() was called */
#define pe_flag_have_remote_nodes (1ULL << 18)

/* Flags of a working set that callers set. Those without a remark are ignored. */
#define pe_flag_quick_location (1ULL << 20)           /* read neither the status nor the remote nodes of resources */
#define pe_flag_sanitized (1ULL << 21)
#define pe_flag_stdout (1ULL << 22)
#define pe_flag_no_counts (1ULL << 23)                /* do not count primitives */
#define pe_flag_no_compat (1ULL << 24)
#define pe_flag_show_scores (1ULL << 25)
#define pe_flag_show_utilization (1ULL << 26)
#define pe_flag_check_config (1ULL << 27)

/* Unused. */
enum pe_check_parameters {
    pe_check_last_failure,
    pe_check_active,
};

/* Flags of a resource. */
#define pe_rsc_orphan (1ULL << 0)                     /* only the history has it */
#define pe_rsc_managed (1ULL << 1)                    /* the cluster may start and stop it */
#define pe_rsc_block (1ULL << 2)                      /* a failure blocks all actions */
#define pe_rsc_orphan_container_filler (1ULL << 3)    /* an orphan that was the connection to a guest */
#define pe_rsc_notify (1ULL << 4)
#define pe_rsc_unique (1ULL << 5)                     /* no interchangeable instance of a clone */
#define pe_rsc_fence_device (1ULL << 6)
#define pe_rsc_promotable (1ULL << 7)
#define pe_rsc_provisional (1ULL << 8)                /* always set */
#define pe_rsc_allocating (1ULL << 9)                 /* unused */
#define pe_rsc_merging (1ULL << 10)                   /* unused */
#define pe_rsc_restarting (1ULL << 11)                /* unused */
#define pe_rsc_stop (1ULL << 12)                      /* a failure requires that it stops */
#define pe_rsc_reload (1ULL << 13)                    /* unused */
#define pe_rsc_allow_remote_remotes (1ULL << 14)      /* a connection that may run on a remote node */
#define pe_rsc_critical (1ULL << 15)
#define pe_rsc_failed (1ULL << 16)
#define pe_rsc_detect_loop (1ULL << 17)               /* unused */
#define pe_rsc_runnable (1ULL << 18)                  /* always set */
#define pe_rsc_start_pending (1ULL << 19)
#define pe_rsc_starting (1ULL << 20)                  /* unused */
#define pe_rsc_stopping (1ULL << 21)                  /* its state requires a stop */
#define pe_rsc_stop_unexpected (1ULL << 22)           /* unused */
#define pe_rsc_allow_migrate (1ULL << 23)
#define pe_rsc_failure_ignored (1ULL << 24)
#define pe_rsc_replica_container (1ULL << 25)         /* a bundle's container; set from 2.1.6 on */
#define pe_rsc_maintenance (1ULL << 26)
#define pe_rsc_is_container (1ULL << 27)              /* it has `fillers` */
#define pe_rsc_needs_quorum (1ULL << 28)
#define pe_rsc_needs_fencing (1ULL << 29)
#define pe_rsc_needs_unfencing (1ULL << 30)

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/pengine/pe_types_compat.h>
#endif

#endif
