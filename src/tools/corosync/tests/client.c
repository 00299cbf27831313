/* Joins two groups, and is a quorum device that votes if the argument is 1. It objects to a shutdown. */
#include <corosync/cfg.h>
#include <corosync/cpg.h>
#include <corosync/votequorum.h>
#include <stdio.h>
#include <stdlib.h>

static int has_voted;

static void vote(votequorum_handle_t handle, uint64_t cast, votequorum_ring_id_t ring, uint32_t count, uint32_t nodes[])
{
	has_voted = votequorum_qdevice_poll(handle, "Qdevice", cast, ring) == CS_OK;
}

static void object(corosync_cfg_handle_t handle, corosync_cfg_shutdown_flags_t flags)
{
	corosync_cfg_replyto_shutdown(handle, COROSYNC_CFG_SHUTDOWN_FLAG_NO);
}

int main(int count, char **words)
{
	struct cpg_name groups[] = {{5, "plain"}, {4, "a\\b"}};
	votequorum_callbacks_t votequorum = {.votequorum_nodelist_notify_fn = vote};
	corosync_cfg_callbacks_t cfg = {object};
	uint64_t handle;

	for (int i = 0; i < 2; i++) {
		cpg_initialize(&handle, NULL);
		cpg_join(handle, &groups[i]);
	}
	votequorum_initialize(&handle, &votequorum);
	votequorum_qdevice_register(handle, "Qdevice");
	votequorum_trackstart(handle, atoi(words[1]), CS_TRACK_CURRENT);
	while (!has_voted && votequorum_dispatch(handle, CS_DISPATCH_ONE) == CS_OK)
		;
	corosync_cfg_initialize(&handle, &cfg);
	corosync_cfg_trackstart(handle, 0);
	puts("ready");
	fflush(stdout);
	return corosync_cfg_dispatch(handle, CS_DISPATCH_BLOCKING);
}
