/* Uses the calls that libvotequorum got in 3.2. With an argument, it only registers a quorum device. */
#include <corosync/votequorum.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define SHOW(call) printf("%s: %d\n", #call, (int)(call))

static char buffer[VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE + 1];
static int events;

static void on_extra_info(votequorum_handle_t handle, uint64_t context, uint32_t nodeid, uint32_t size, void *info)
{
	printf("  event %d: node %u, %u bytes '%.*s'\n", (int)context, nodeid, size, size < 9 ? (int)size : 9, (char *)info);
	events++;
}

static void await_event(votequorum_handle_t handle)
{
	for (events = 0; events == 0 && votequorum_dispatch(handle, CS_DISPATCH_ONE) == CS_OK;)
		continue;
}

static void show_state(votequorum_handle_t handle)
{
	struct votequorum_info info = { 0 };
	uint32_t size = 77;

	memset(buffer, 0, sizeof buffer);
	SHOW(votequorum_get_qdevice_extra_info(handle, 1, &size, buffer));
	votequorum_getinfo(handle, 1, &info);
	printf("  %u bytes '%.9s', flag %u\n", size, buffer, info.flags & VOTEQUORUM_INFO_QDEVICE_HAS_EXTRA_INFO);
}

int main(int count, char **words)
{
	votequorum_model_v1_data_t model = { .model = VOTEQUORUM_MODEL_V1, .votequorum_qdevice_extra_info_fn = on_extra_info };
	votequorum_handle_t handle, late;
	uint32_t size;

	if (votequorum_model_initialize(&handle, count > 1 ? NULL : &model) != CS_OK)
		return 1;
	if (count > 1)
		return votequorum_qdevice_register(handle, words[1]) != CS_OK;

	SHOW(sizeof model);
	SHOW(offsetof(votequorum_model_v1_data_t, votequorum_qdevice_extra_info_fn));
	SHOW(VOTEQUORUM_MODEL_V1);
	SHOW(VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE);

	SHOW(votequorum_set_qdevice_extra_info(0, 2, "x"));
	SHOW(votequorum_set_qdevice_extra_info(handle, 2, "x"));
	SHOW(votequorum_get_qdevice_extra_info(0, 1, &size, buffer));
	SHOW(votequorum_get_qdevice_extra_info(0, 1, NULL, buffer));
	SHOW(votequorum_get_qdevice_extra_info(handle, 1, &size, NULL));
	show_state(handle);

	SHOW(votequorum_trackstart(handle, 5, CS_TRACK_CHANGES));
	SHOW(votequorum_qdevice_register(handle, "disk"));
	SHOW(votequorum_set_qdevice_extra_info(handle, 5, "first"));
	await_event(handle);
	show_state(handle);
	SHOW(votequorum_get_qdevice_extra_info(handle, 0, &size, buffer));
	SHOW(size);

	SHOW(votequorum_model_initialize(&late, &model));
	SHOW(votequorum_trackstart(late, 6, CS_TRACK_CURRENT));
	await_event(late);
	SHOW(votequorum_finalize(late));
	SHOW(votequorum_set_qdevice_extra_info(late, 2, "x"));

	SHOW(votequorum_set_qdevice_extra_info(handle, sizeof buffer, NULL));
	await_event(handle);
	show_state(handle);

	memset(buffer, 'y', sizeof buffer);
	SHOW(votequorum_set_qdevice_extra_info(handle, sizeof buffer, buffer));
	SHOW(votequorum_set_qdevice_extra_info(handle, sizeof buffer - 1, buffer));
	await_event(handle);
	show_state(handle);

	SHOW(votequorum_qdevice_unregister(handle, "disk"));
	await_event(handle);
	show_state(handle);
	return 0;
}
