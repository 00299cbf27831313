/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libccmclient: the memberships on which the nodes of a Heartbeat cluster agree; see ccm(8).
 *
 * Call oc_ev_register(), oc_ev_set_callback() and oc_ev_activate(). Then call oc_ev_handle_event() whenever the descriptor is
 * readable. Functions return 0 on success, and EINVAL for an invalid token or a null pointer.
 */
#ifndef OC_EVENT_H
#define OC_EVENT_H

#include <inttypes.h>
#include <sys/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A token has the type of a pointer to this, but must not be dereferenced. */
typedef int oc_ev_t;

/* An event: its class in the upper bits, and its number within that class. */
typedef uint32_t oc_ed_t;

#define OC_EV_CLASS_SHIFT 22
#define OC_EV_EVENT_SHIFT 10
#define OC_EV_EVENT_MASK (((uint)1 << OC_EV_CLASS_SHIFT) - 1)
#define OC_EV_GET_CLASS(event) ((uint)(event) >> OC_EV_CLASS_SHIFT)
#define OC_EV_GET_EVENT(event) (OC_EV_EVENT_MASK & (uint)(event))
#define OC_EV_SET_CLASS(event_class, number) (((event_class) << OC_EV_CLASS_SHIFT) | OC_EV_GET_EVENT(number))

/* Only OC_EV_MEMB_CLASS has events. */
typedef enum {
	OC_EV_CONN_CLASS = 1,
	OC_EV_MEMB_CLASS = 2,
	OC_EV_GROUP_CLASS = 3
} oc_ev_class_t;

typedef enum {
	/* A new membership without quorum. Needs oc_ev_special(). */
	OC_EV_MS_INVALID = OC_EV_SET_CLASS(OC_EV_MEMB_CLASS, 0),
	/* A new membership with quorum. */
	OC_EV_MS_NEW_MEMBERSHIP,
	/* The last membership is in doubt. */
	OC_EV_MS_NOT_PRIMARY,
	/* Members and quorum are as they were; only the instance is new. */
	OC_EV_MS_PRIMARY_RESTORED,
	/* This node is no longer a member. There are no data. */
	OC_EV_MS_EVICTED
} oc_memb_event_t;

/* Never sent. */
typedef enum {
	OC_EV_CS_INVALID = OC_EV_SET_CLASS(OC_EV_CONN_CLASS, 0),
	OC_EV_CS_INTERFACE,
	OC_EV_CS_ELIGIBLE,
	OC_EV_CS_CONNECT
} oc_conn_event_t;

/* Never sent. */
typedef enum {
	OC_EV_GS_INVALID = OC_EV_SET_CLASS(OC_EV_GROUP_CLASS, 0),
	OC_EV_GS_JOIN,
	OC_EV_GS_LEAVE,
	OC_EV_GS_CAST,
	OC_EV_GS_REPLY
} oc_group_event_t;

/* A node: its name, its position among the sorted names of all nodes, and the instance at which it joined. */
typedef struct oc_node_s {
	char *node_uname;
	uint node_id;
	uint node_born_on;
} oc_node_t;

/*
 * A membership with its number. m_array holds three lists, each given by its length and its first index: all members, the nodes
 * that have left since this token's last membership, and those that have joined. The oldest node comes first.
 */
typedef struct oc_ev_membership_s {
	uint m_instance;
	uint m_n_member;
	uint m_memb_idx;
	uint m_n_out;
	uint m_out_idx;
	uint m_n_in;
	uint m_in_idx;
	oc_node_t m_array[1];
} oc_ev_membership_t;

/* Gets an event. data is an oc_ev_membership_t or null. It is valid until you pass cookie to oc_ev_callback_done(). */
typedef void oc_ev_callback_t(oc_ed_t event, void *cookie, size_t size, const void *data);

/* Creates a token. */
int oc_ev_register(oc_ev_t **token);

/* Ends a token and closes its descriptor. A callback may call this. */
int oc_ev_unregister(oc_ev_t *token);

/* Sets the callback for OC_EV_MEMB_CLASS. Stores the previous one in prev_fn, unless that is null. */
int oc_ev_set_callback(const oc_ev_t *token, oc_ev_class_t event_class, oc_ev_callback_t *fn, oc_ev_callback_t **prev_fn);

/* Asks for memberships without quorum, too. Call it after oc_ev_set_callback(). */
void oc_ev_special(const oc_ev_t *token, oc_ev_class_t event_class, int unused);

/*
 * Connects to the daemon, and stores the descriptor or -1 in fd. Returns EMFILE before oc_ev_set_callback(), and 1 if the daemon
 * cannot be reached or the token is connected already.
 */
int oc_ev_activate(const oc_ev_t *token, int *fd);

/*
 * Calls the callback for each event that has arrived. Waits for up to two seconds if the daemon has sent nothing so far. Returns
 * -1 without a connection. The call that notices the daemon's end closes the descriptor, removes the callback, and returns 0.
 */
int oc_ev_handle_event(const oc_ev_t *token);

/* Releases the data of an event. Call it once for each event, in the callback or later. */
int oc_ev_callback_done(void *cookie);

/* Returns 1 if node is the local node, and otherwise 0. */
int oc_ev_is_my_nodeid(const oc_ev_t *token, const oc_node_t *node);

#ifdef __cplusplus
}
#endif

#endif
