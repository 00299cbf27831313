/* Joins two groups, and is a quorum device that votes if the argument is 1. It objects to a shutdown. */
#include <corosync/cfg.h>
#include <corosync/cpg.h>
#include <corosync/votequorum.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static votequorum_ring_id_t current;

static void note_ring(votequorum_handle_t handle, uint64_t context, votequorum_ring_id_t ring, uint32_t count, uint32_t nodes[])
{
	current = ring;
}

static void object(corosync_cfg_handle_t handle, corosync_cfg_shutdown_flags_t flags)
{
	corosync_cfg_replyto_shutdown(handle, COROSYNC_CFG_SHUTDOWN_FLAG_NO);
}

int main(int count, char **words)
{
	struct cpg_name groups[] = {{5, "plain"}, {4, "a\\b"}};
	votequorum_callbacks_t votequorum = {.votequorum_nodelist_notify_fn = note_ring};
	corosync_cfg_callbacks_t cfg = {object};
	uint64_t handle, device;

	for (int i = 0; i < 2; i++) {
		cpg_initialize(&handle, NULL);
		cpg_join(handle, &groups[i]);
	}
	votequorum_initialize(&device, &votequorum);
	votequorum_qdevice_register(device, "Qdevice");
	votequorum_trackstart(device, 0, CS_TRACK_CURRENT);
	corosync_cfg_initialize(&handle, &cfg);
	corosync_cfg_trackstart(handle, 0);
	puts("ready");
	fflush(stdout);
	while (corosync_cfg_dispatch(handle, CS_DISPATCH_ALL) == CS_OK) {
		votequorum_dispatch(device, CS_DISPATCH_ALL);
		votequorum_qdevice_poll(device, "Qdevice", atoi(words[1]), current);
		usleep(50000);
	}
	return 0;
}
