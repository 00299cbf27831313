/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcluster: a connection to corosync's process groups (CPG).
 *
 * A program joins the group that has its name (crm_system_name). Its callbacks run in GLib's default main loop. Only one thread at a
 * time may use the library.
 */
#ifndef PACEMAKER_CRM_CLUSTER_H_DEFINED
#define PACEMAKER_CRM_CLUSTER_H_DEFINED

#include <glib.h>

#include <crm_config.h>

#if SUPPORT_COROSYNC
#include <corosync/cpg.h>
#endif

#ifdef __cplusplus
extern "C" {
#endif

/* The cluster layers. */
enum pcmk_cluster_layer {
	pcmk_cluster_layer_unknown = 1,
	pcmk_cluster_layer_invalid = 2,
	pcmk_cluster_layer_corosync = 32,
};

/*
 * Returns the cluster layer that PCMK_cluster_type names, or else the one that is running. An unknown layer is checked again at the
 * next call. An invalid name ends the process.
 */
enum pcmk_cluster_layer pcmk_get_cluster_layer(void);

/* Returns a layer's name. */
const char *pcmk_cluster_layer_text(enum pcmk_cluster_layer layer);

typedef struct pcmk__cluster_private pcmk__cluster_private_t;

/* A connection. Use the functions below instead of its fields. */
struct pcmk__cluster {
	pcmk__cluster_private_t *priv;
	void (*destroy)(gpointer);
#if SUPPORT_COROSYNC
	cpg_callbacks_t cpg;
#endif
};
typedef struct pcmk__cluster pcmk_cluster_t;

/* Create a connection that is not connected yet, and free it. */
pcmk_cluster_t *pcmk_cluster_new(void);
void pcmk_cluster_free(pcmk_cluster_t *cluster);

/* Sets the function that is called with the connection when that has ended. It may connect again. Returns a standard code. */
int pcmk_cluster_set_destroy_fn(pcmk_cluster_t *cluster, void (*fn)(gpointer));

#if SUPPORT_COROSYNC
/* Set the callbacks for messages and for changes of the group, from the next connection on. Return a standard code. */
int pcmk_cpg_set_deliver_fn(pcmk_cluster_t *cluster, cpg_deliver_fn_t fn);
int pcmk_cpg_set_confchg_fn(pcmk_cluster_t *cluster, cpg_confchg_fn_t fn);
#endif

/* Join and leave the group. Return a standard code. */
int pcmk_cluster_connect(pcmk_cluster_t *cluster);
int pcmk_cluster_disconnect(pcmk_cluster_t *cluster);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/cluster/compat.h>
#endif

#endif
