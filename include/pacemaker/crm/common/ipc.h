/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Connections to the local daemons.
 *
 * A pcmk_ipc_api_t knows one daemon's messages (crm/common/ipc_controld.h and others). Its functions return pcmk_rc_ok, an errno or
 * another pcmk_rc_ code. A crm_ipc_t carries any XML. Its functions return negative codes.
 */
#ifndef PACEMAKER_CRM_COMMON_IPC_H_DEFINED
#define PACEMAKER_CRM_COMMON_IPC_H_DEFINED

#include <sys/uio.h>

#include <qb/qbipcc.h>

#include <crm/common/xml.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The daemons. The CIB manager, the executor and the fencer have their own libraries instead of a pcmk_ipc_api_t. */
enum pcmk_ipc_server {
	pcmk_ipc_attrd,
	pcmk_ipc_based,
	pcmk_ipc_controld,
	pcmk_ipc_execd,
	pcmk_ipc_fenced,
	pcmk_ipc_pacemakerd,
	pcmk_ipc_schedulerd,
};

/* Why a callback is called. Only the second and the third occur. */
enum pcmk_ipc_event {
	pcmk_ipc_event_connect,
	pcmk_ipc_event_disconnect,
	pcmk_ipc_event_reply,
	pcmk_ipc_event_notify,
};

/* When the callback gets replies. */
enum pcmk_ipc_dispatch {
	/* From GLib's main loop. */
	pcmk_ipc_dispatch_main,
	/* During pcmk_dispatch_ipc(). */
	pcmk_ipc_dispatch_poll,
	/* During the request, which waits without a time limit. */
	pcmk_ipc_dispatch_sync,
};

typedef struct pcmk_ipc_api_s pcmk_ipc_api_t;

/* For a reply, `event_data` is the daemon's structure, valid until the callback returns. The callback may free `api`. */
typedef void (*pcmk_ipc_callback_t)(
	pcmk_ipc_api_t *api,
	enum pcmk_ipc_event event_type,
	crm_exit_t status,
	void *event_data,
	void *user_data);

/* Creates an object that is not connected yet. */
int pcmk_new_ipc_api(pcmk_ipc_api_t **api, enum pcmk_ipc_server server);

/* Disconnects and frees it. */
void pcmk_free_ipc_api(pcmk_ipc_api_t *api);

/* Sets or replaces its callback. */
void pcmk_register_ipc_callback(pcmk_ipc_api_t *api, pcmk_ipc_callback_t cb, void *user_data);

/* Connects, unless there is a connection. */
int pcmk_connect_ipc(pcmk_ipc_api_t *api, enum pcmk_ipc_dispatch dispatch_type);

/* Disconnects, and tells the callback. */
void pcmk_disconnect_ipc(pcmk_ipc_api_t *api);

/* Returns whether there is a connection. */
bool pcmk_ipc_is_connected(pcmk_ipc_api_t *api);

/* For pcmk_ipc_dispatch_poll: waits for a reply. Returns EAGAIN after the timeout; a negative one never expires. */
int pcmk_poll_ipc(const pcmk_ipc_api_t *api, int timeout_ms);

/* Passes all waiting replies to the callback. */
void pcmk_dispatch_ipc(pcmk_ipc_api_t *api);

/* Returns the daemon's name for users, or that of its socket. */
const char *pcmk_ipc_name(const pcmk_ipc_api_t *api, bool for_log);

/* Makes the daemon forget a node, given by its name, its id or both. */
int pcmk_ipc_purge_node(pcmk_ipc_api_t *api, const char *node_name, uint32_t nodeid);

/* Flags of messages. */
enum crm_ipc_flags {
	crm_ipc_flags_none = 0,
	/* Set by the library. */
	crm_ipc_compressed = 0x1,
	/* The request is another host's. Its reply comes as an event. */
	crm_ipc_proxied = 0x100,
	/* The sender waits for the reply. */
	crm_ipc_client_response = 0x200,

	/* Set by daemons. The last one marks the reply to a request with crm_ipc_proxied. */
	crm_ipc_server_event = 0x10000,
	crm_ipc_server_free = 0x20000,
	crm_ipc_proxied_relay_response = 0x40000,

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
	/* Deprecated, and without an effect. */
	crm_ipc_server_info = 0x100000,
	crm_ipc_server_error = 0x200000,
#endif
};

typedef struct crm_ipc_s crm_ipc_t;

/* Returns the size of a connection's buffers in bytes, which PCMK_ipc_buffer sets. */
unsigned int crm_ipc_default_buffer_size(void);

/* Creates an object for the socket `name` that is not connected yet. `max_size` may raise the size of the buffers. */
crm_ipc_t *crm_ipc_new(const char *name, size_t max_size);

/* Connects, or sets errno. That is ECONNABORTED if the server runs neither as root nor as the cluster's user or group. */
bool crm_ipc_connect(crm_ipc_t *client);

/* Disconnects. The second function also frees the object. */
void crm_ipc_close(crm_ipc_t *client);
void crm_ipc_destroy(crm_ipc_t *client);

/* Return the socket's name, whether the server is there, and the descriptor that is readable when an event waits. */
const char *crm_ipc_name(crm_ipc_t *client);
bool crm_ipc_connected(crm_ipc_t *client);
int crm_ipc_get_fd(crm_ipc_t *client);

/*
 * Sends a request. With crm_ipc_client_response, also waits for the reply, which the caller frees. A timeout of 0 stands for 5
 * seconds, a negative one for none. Returns a positive number of bytes. After a timeout, returns -EALREADY until the late reply
 * has arrived.
 */
int crm_ipc_send(crm_ipc_t *client, const xmlNode *message, enum crm_ipc_flags flags, int32_t ms_timeout, xmlNode **reply);

/* Returns 1 if an event waits, and 0 if none does. */
int crm_ipc_ready(crm_ipc_t *client);

/* Receives an event, and returns its length with the NUL. Returns -EAGAIN if none waits. */
long crm_ipc_read(crm_ipc_t *client);

/* Return the text and the flags of the last event or reply. The next one replaces the text. */
const char *crm_ipc_buffer(crm_ipc_t *client);
uint32_t crm_ipc_buffer_flags(crm_ipc_t *client);

/* Returns 1 if a socket's peer is root or has one of the two ids, and otherwise 0. Stores its ids where a pointer is not NULL. */
int crm_ipc_is_authentic_process(int sock, uid_t refuid, gid_t refgid, pid_t *gotpid, uid_t *gotuid, gid_t *gotgid);

/* Frees an array with a message's header and text, and both of them. */
void pcmk_free_ipc_event(struct iovec *event);

/* Create a request to the controller, the scheduler or pacemakerd, with a copy of `xml_data`. The caller frees it. */
xmlNode *create_request_adv(
	const char *task,
	xmlNode *xml_data,
	const char *host_to,
	const char *sys_to,
	const char *sys_from,
	const char *uuid_from,
	const char *origin);
#define create_request(task, xml_data, host_to, sys_to, sys_from, uuid_from) \
	create_request_adv(task, xml_data, host_to, sys_to, sys_from, uuid_from, __func__)

/* Create the reply to such a request. The caller frees it. */
xmlNode *create_reply_adv(const xmlNode *request, xmlNode *xml_response_data, const char *origin);
#define create_reply(request, xml_response_data) create_reply_adv(request, xml_response_data, __func__)

/* Creates a client's first request to the controller. Returns NULL if a text is missing or empty. */
xmlNode *create_hello_message(const char *uuid, const char *client_name, const char *major_version, const char *minor_version);

#ifdef __cplusplus
}
#endif

#endif
