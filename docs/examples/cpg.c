/* Joins a CPG group, sends TEXT, and prints the first COUNT messages (default 1). All members of the group see the
 * messages and the membership changes in the same order. Usage: cpg TEXT [COUNT] */
#include <corosync/corotypes.h>
#include <corosync/cpg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

static int received;

/* The sender receives its own message, too. The data is only valid during this call. */
static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *data,
                       size_t length)
{
    printf("Node %u says: %.*s\n", node, (int) length, (const char *) data);
    received++;
}

static void on_membership(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *members,
                          size_t member_count, const struct cpg_address *left, size_t left_count,
                          const struct cpg_address *joined, size_t joined_count)
{
    printf("Members of the group: %zu\n", member_count);
}

/* Corosync answers CS_ERR_TRY_AGAIN while the membership changes or its queue is full. Other errors end the program. */
static int must_retry(cs_error_t result, const char *task)
{
    if (result == CS_ERR_TRY_AGAIN) {
        usleep(100000);
    } else if (result != CS_OK) {
        fprintf(stderr, "Cannot %s: %s\n", task, cs_strerror(result));
        exit(1);
    }
    return result != CS_OK;
}

int main(int argc, char **argv)
{
    if (argc < 2 || argv[1][0] == '-') {
        fputs("Usage: cpg TEXT [COUNT]\n", stderr);
        return 2;
    }
    int count = argc > 2 ? atoi(argv[2]) : 1;
    setlinebuf(stdout);

    cpg_handle_t handle;
    cpg_callbacks_t callbacks = { .cpg_deliver_fn = on_message, .cpg_confchg_fn = on_membership };
    struct cpg_name group = { .length = strlen("example"), .value = "example" };
    struct iovec message = { .iov_base = argv[1], .iov_len = strlen(argv[1]) };
    while (must_retry(cpg_initialize(&handle, &callbacks), "connect to Corosync")) {}
    while (must_retry(cpg_join(handle, &group), "join the group")) {}
    while (must_retry(cpg_mcast_joined(handle, CPG_TYPE_AGREED, &message, 1), "send")) {}

    /* Callbacks only run inside cpg_dispatch(). An event loop would poll the descriptor from cpg_fd_get(). */
    while (received < count) {
        must_retry(cpg_dispatch(handle, CS_DISPATCH_ONE), "receive");
    }

    cpg_finalize(handle);
    return 0;
}
