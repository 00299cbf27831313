/*
 * A member sends its whole state in the callback for its join, before it reads any of it, as cluster file systems do. Each program
 * needs most of its time to send, so that large and small messages are sent by different ones.
 * T_VARIANTS large small
 */
#include "common.h"

static char state[1000000];
static int count, received;
static size_t length, bytes;

static void send_all(cpg_handle_t handle)
{
	struct iovec piece = { state, length };

	for (int i = 0; i < count; i++) {
		int error;

		T_RETRY(error, cpg_mcast_joined(handle, CPG_TYPE_AGREED, &piece, 1));
		t_need("cpg_mcast_joined", error);
	}
}

static void deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid, uint32_t pid, void *message,
		    size_t message_length)
{
	bytes += message_length;
	received++;
}

static void on_join(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *members,
		    size_t member_count, const struct cpg_address *left, size_t left_count,
		    const struct cpg_address *joined, size_t joined_count)
{
	send_all(handle);
	puts("all sent");
	fflush(stdout);
}

int main(int argc, char **argv)
{
	cpg_callbacks_t counting = { deliver, on_join };
	struct cpg_name group = name("state");
	int is_large = argc > 1 && strcmp(argv[1], "large") == 0;
	cpg_handle_t h = 0;
	int fd = -1;

	count = is_large ? 12 : 60000;
	length = is_large ? sizeof state : 200;
	NEED(cpg_initialize(&h, &counting));
	NEED(cpg_join(h, &group));
	NEED(cpg_fd_get(h, &fd));
	while (received < count && t_readable(fd, 5000))
		NEED(cpg_dispatch(h, CS_DISPATCH_ALL));
	NUM(received);
	NUM(bytes);
	T(cpg_finalize(h));
	return T_END();
}
