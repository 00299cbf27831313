/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Requests to pacemakerd, on a pcmk_ipc_api_t for pcmk_ipc_pacemakerd (crm/common/ipc.h).
 */
#ifndef PACEMAKER_CRM_COMMON_IPC_PACEMAKERD_H_DEFINED
#define PACEMAKER_CRM_COMMON_IPC_PACEMAKERD_H_DEFINED

#include <sys/types.h>

#include <crm/common/ipc.h>

#ifdef __cplusplus
extern "C" {
#endif

enum pcmk_pacemakerd_state {
	pcmk_pacemakerd_state_invalid = -1,
	pcmk_pacemakerd_state_init = 0,
	pcmk_pacemakerd_state_starting_daemons,
	/* With SBD_SYNC_RESOURCE_STARTUP, the daemons start only after sbd's first ping. */
	pcmk_pacemakerd_state_wait_for_ping,
	pcmk_pacemakerd_state_running,
	pcmk_pacemakerd_state_shutting_down,
	pcmk_pacemakerd_state_shutdown_complete,
	pcmk_pacemakerd_state_remote,
#if SYSTOLE_PACEMAKER_API >= 20106
	pcmk_pacemakerd_state_max = pcmk_pacemakerd_state_remote,
#else
	pcmk_pacemakerd_state_max = pcmk_pacemakerd_state_shutdown_complete,
#endif
};

enum pcmk_pacemakerd_api_reply {
	pcmk_pacemakerd_reply_unknown,
	pcmk_pacemakerd_reply_ping,
	pcmk_pacemakerd_reply_shutdown,
};

/* The callback's `event_data`. */
typedef struct {
	enum pcmk_pacemakerd_api_reply reply_type;

	union {
		struct {
			const char *sys_from;
			enum pcmk_pacemakerd_state state;
			/* When a daemon last passed its check, or 0. */
			time_t last_good;
			/* pcmk_rc_ok or pcmk_rc_error. */
			int status;
		} ping;

		struct {
			/* An exit code: 0 if the request is accepted. */
			int status;
		} shutdown;
	} data;
} pcmk_pacemakerd_api_reply_t;

/* Ask for the state, or to stop all daemons. `ipc_name` is the client's name, by default crm_system_name. */
int pcmk_pacemakerd_api_ping(pcmk_ipc_api_t *api, const char *ipc_name);
int pcmk_pacemakerd_api_shutdown(pcmk_ipc_api_t *api, const char *ipc_name);

/* Convert between a state and its name in messages. */
enum pcmk_pacemakerd_state pcmk_pacemakerd_api_daemon_state_text2enum(const char *state);
const char *pcmk_pacemakerd_api_daemon_state_enum2text(enum pcmk_pacemakerd_state state);

#ifdef __cplusplus
}
#endif

#endif
