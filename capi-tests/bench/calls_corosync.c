/*
 * Times the calls of Corosync's libraries, which all wait for the daemon.
 *
 *   calls_corosync SECONDS
 */
#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <unistd.h>

#include "calls.h"

#define OK(call) NEED((call) == CS_OK)

static long event_count;

static void count_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *data, size_t size)
{
	event_count++;
}

/* Sends a message and waits until it is delivered. */
static void round_trip(cpg_handle_t handle, size_t size)
{
	static char message[100000];
	struct iovec part = { message, size };
	long before = event_count;

	OK(cpg_mcast_joined(handle, CPG_TYPE_AGREED, &part, 1));
	while (event_count == before)
		OK(cpg_dispatch(handle, CS_DISPATCH_ONE));
}

static void time_cpg(void)
{
	cpg_callbacks_t callbacks = { count_message, NULL };
	struct cpg_name group = { 5, "bench" };
	struct cpg_address members[CPG_MEMBERS_MAX];
	cpg_handle_t handle;
	unsigned int node;
	int count;

	WAITS("`cpg_initialize`", , OK(cpg_initialize(&handle, &callbacks)), cpg_finalize(handle));
	OK(cpg_initialize(&handle, &callbacks));
	OK(cpg_join(handle, &group));
	WAITS("`cpg_local_get`", , OK(cpg_local_get(handle, &node)), );
	WAITS("`cpg_membership_get`", count = CPG_MEMBERS_MAX, OK(cpg_membership_get(handle, &group, members, &count)), );
	WAITS("CPG: round trip of 64 bytes", , round_trip(handle, 64), );
	/* the daemon falls asleep in between, as it does in most clusters */
	WAITS("CPG: round trip of 64 bytes after a pause", usleep(1000), round_trip(handle, 64), );
	WAITS("CPG: round trip of 100,000 bytes", , round_trip(handle, 100000), );
	OK(cpg_finalize(handle));
}

static void list_keys(cmap_handle_t handle)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_iter_handle_t keys;

	OK(cmap_iter_init(handle, "totem.", &keys));
	while (cmap_iter_next(handle, keys, key, NULL, NULL) == CS_OK)
		;
	OK(cmap_iter_finalize(handle, keys));
}

static void time_cmap(void)
{
	cmap_handle_t handle;
	uint32_t value;

	WAITS("`cmap_initialize`", , OK(cmap_initialize(&handle)), cmap_finalize(handle));
	OK(cmap_initialize(&handle));
	WAITS("`cmap_get_uint32`", , OK(cmap_get_uint32(handle, "totem.version", &value)), );
	WAITS("`cmap_set_uint32`", , OK(cmap_set_uint32(handle, "bench.value", cpu_samples.count)), );
	WAITS("cmap: list `totem.`", , list_keys(handle), );
	OK(cmap_finalize(handle));
}

static void time_quorum_and_cfg(void)
{
	quorum_handle_t quorum;
	corosync_cfg_handle_t cfg;
	unsigned int node;
	uint32_t type;
	int is_quorate;

	OK(quorum_initialize(&quorum, NULL, &type));
	WAITS("`quorum_getquorate`", , OK(quorum_getquorate(quorum, &is_quorate)), );
	OK(quorum_finalize(quorum));

	OK(corosync_cfg_initialize(&cfg, NULL));
	WAITS("`corosync_cfg_local_get`", , OK(corosync_cfg_local_get(cfg, &node)), );
	OK(corosync_cfg_finalize(cfg));
}

int main(int argc, char **argv)
{
	NEED(argc == 2);
	seconds_per_call = atof(argv[1]);
	time_cpg();
	time_cmap();
	time_quorum_and_cfg();
	return 0;
}
