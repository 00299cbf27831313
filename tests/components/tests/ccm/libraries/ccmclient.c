/* Calls each function of libccmclient. */
#include "daemon.h"
#include <errno.h>
#include <ocf/oc_event.h>

void oc_ev_special(const oc_ev_t *, oc_ev_class_t, int);

static oc_ev_t *token;
static int fd, calls;
static void *kept_cookie;
static const oc_ev_membership_t *kept;

static void print_list(const char *title, const oc_node_t *array, uint first, uint count)
{
	printf("  %s at %u:", title, first);
	for (const oc_node_t *node = array + first; count--; node++)
		printf(" %s/%u/%u/%d", node->node_uname, node->node_id, node->node_born_on, oc_ev_is_my_nodeid(token, node));
	puts("");
}

static void print_membership(const oc_ev_membership_t *m)
{
	printf("  instance %u\n", m->m_instance);
	print_list("members", m->m_array, m->m_memb_idx, m->m_n_member);
	print_list("joined", m->m_array, m->m_in_idx, m->m_n_in);
	print_list("left", m->m_array, m->m_out_idx, m->m_n_out);
}

static void print_event(oc_ed_t event, void *cookie, size_t size, const void *data)
{
	printf("event %u of class %u, %zu bytes\n", OC_EV_GET_EVENT(event), OC_EV_GET_CLASS(event), size);
	SHOW(oc_ev_callback_done(cookie));
	/* The latest membership outlives its cookie. */
	if (data)
		print_membership(data);
}

static void keep_event(oc_ed_t event, void *cookie, size_t size, const void *data)
{
	kept_cookie = cookie;
	kept = data;
}

static void end_token(oc_ed_t event, void *cookie, size_t size, const void *data)
{
	calls++;
	assert(oc_ev_unregister(token) == 0 && oc_ev_callback_done(cookie) == 0 && oc_ev_callback_done(cookie) == EINVAL);
}

static void connect_token(oc_ev_callback_t *callback)
{
	assert(oc_ev_register(&token) == 0 && oc_ev_set_callback(token, OC_EV_MEMB_CLASS, callback, NULL) == 0);
	assert(oc_ev_activate(token, &fd) == 0);
	accept_client();
}

static void without_daemon(void)
{
	oc_ev_callback_t *previous = keep_event;

	SHOW(oc_ev_register(&token));
	SHOW(oc_ev_activate(token, &fd));
	DRAIN(oc_ev_handle_event(token));
	SHOW(oc_ev_set_callback(token, OC_EV_MEMB_CLASS, print_event, &previous));
	SHOW(previous == NULL);
	SHOW(oc_ev_set_callback(token, OC_EV_MEMB_CLASS, keep_event, &previous));
	SHOW(previous == print_event);
	SHOW(oc_ev_activate(token, &fd));
	SHOW(fd);
	SHOW(oc_ev_is_my_nodeid(token, NULL));
	SHOW(oc_ev_unregister(token));

	SHOW(oc_ev_unregister(token));
	SHOW(oc_ev_set_callback(token, OC_EV_MEMB_CLASS, print_event, NULL));
	oc_ev_special(token, OC_EV_MEMB_CLASS, 0);
	SHOW(oc_ev_activate(token, &fd));
	DRAIN(oc_ev_handle_event(token));
	SHOW(oc_ev_is_my_nodeid(token, &(oc_node_t){ 0 }));
}

static void all_events(int wants_inquorate)
{
	connect_token(print_event);
	if (wants_inquorate)
		oc_ev_special(token, OC_EV_MEMB_CLASS, 0);
	MEMBERS(1, 0, 1, 1);
	NOTICE(IN_FLUX);
	MEMBERS(2, 1, 3, 2, 0, 2, 1, 1);
	NOTICE(IN_FLUX);
	MEMBERS(3, 1, 0, 2, 1, 1, 3, 2);
	DRAIN(oc_ev_handle_event(token));
	DRAIN(oc_ev_handle_event(token));
	SHOW(oc_ev_activate(token, &(int){ 0 }));
	MEMBERS(4, 0, 0, 2, 1, 1, 3, 2);
	MEMBERS(5, 0, 1, 5);
	MEMBERS(6, 1, 0, 6, 1, 1, 2, 6);
	MEMBERS(7, 1, 0, 7, 1, 1, 2, 6);
	NOTICE(EVICTED);
	DRAIN(oc_ev_handle_event(token));
	SHOW(oc_ev_unregister(token));
	SHOW(is_open(fd));
}

static void kept_data_and_lost_daemon(void)
{
	connect_token(keep_event);
	MEMBERS(1, 1, 0, 1, 1, 1);
	DRAIN(oc_ev_handle_event(token));
	SHOW(oc_ev_set_callback(token, OC_EV_MEMB_CLASS, NULL, NULL));
	MEMBERS(2, 1, 1, 1, 2, 2);
	DRAIN(oc_ev_handle_event(token));
	print_membership(kept);
	SHOW(oc_ev_callback_done(kept_cookie));
	close(connection);
	DRAIN(oc_ev_handle_event(token));
	SHOW(is_open(fd));
	DRAIN(oc_ev_handle_event(token));
	SHOW(oc_ev_activate(token, &fd));
	SHOW(oc_ev_unregister(token));
}

static void only_systole(void)
{
	connect_token(end_token);
	assert(oc_ev_register(NULL) == EINVAL && oc_ev_activate(token, NULL) == EINVAL && oc_ev_callback_done(NULL) == EINVAL);
	assert(oc_ev_set_callback(token, OC_EV_GROUP_CLASS, print_event, NULL) == EINVAL);
	assert(oc_ev_is_my_nodeid(token, &(oc_node_t){ 0 }) == 0);
	MEMBERS(1, 1, 1, 1);
	NOTICE(IN_FLUX);
	assert(oc_ev_handle_event(token) == 0 && calls == 1);

	/* A member that is no node ends the connection. */
	connect_token(print_event);
	MEMBERS(1, 1, 9, 1);
	assert(oc_ev_handle_event(token) == 0 && oc_ev_handle_event(token) == -1);
}

int main(int argc, char **argv)
{
	without_daemon();
	start_daemon();
	all_events(0);
	all_events(1);
	kept_data_and_lost_daemon();
	if (argc > 1)
		only_systole();
	return 0;
}
