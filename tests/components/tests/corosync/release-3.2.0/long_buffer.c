/* Sends a buffer of cpg_zcb_alloc() that is longer than a request may be, and waits for its delivery. */
#include <corosync/cpg.h>

enum { LENGTH = 3000000 };

static size_t received;

static void deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *message, size_t length)
{
	received = length;
}

int main(void)
{
	cpg_callbacks_t callbacks = { .cpg_deliver_fn = deliver };
	struct cpg_name group = { 1, "g" };
	cpg_handle_t handle;
	void *buffer;
	cs_error_t result;

	if (cpg_initialize(&handle, &callbacks) != CS_OK || cpg_zcb_alloc(handle, LENGTH, &buffer) != CS_OK)
		return 100;
	while ((result = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN)
		continue;
	if (result == CS_OK)
		result = cpg_dispatch(handle, CS_DISPATCH_ONE);
	if (result == CS_OK)
		result = cpg_zcb_mcast_joined(handle, CPG_TYPE_AGREED, buffer, LENGTH);
	while (result == CS_OK && received == 0)
		result = cpg_dispatch(handle, CS_DISPATCH_ONE);

	return received == LENGTH ? 0 : result;
}
