/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Requests to the scheduler, on a pcmk_ipc_api_t for pcmk_ipc_schedulerd (crm/common/ipc.h).
 */
#ifndef PACEMAKER_CRM_COMMON_IPC_SCHEDULERD_H_DEFINED
#define PACEMAKER_CRM_COMMON_IPC_SCHEDULERD_H_DEFINED

#include <crm/common/ipc.h>

#ifdef __cplusplus
extern "C" {
#endif

enum pcmk_schedulerd_api_reply {
	pcmk_schedulerd_reply_unknown,
	pcmk_schedulerd_reply_graph,
};

/* The callback's `event_data`. */
typedef struct {
	enum pcmk_schedulerd_api_reply reply_type;

	union {
		struct {
			/* The transition graph. */
			xmlNode *tgraph;
			/* The name of the request. */
			const char *reference;
			/* The file in which the scheduler has saved the CIB. */
			const char *input;
		} graph;
	} data;
} pcmk_schedulerd_api_reply_t;

/* Asks for the transition that a CIB needs. Stores the name of the request in `ref`. The caller frees that with free(3). */
int pcmk_schedulerd_api_graph(pcmk_ipc_api_t *api, xmlNode *cib, char **ref);

#ifdef __cplusplus
}
#endif

#endif
