/* Asks Corosync whether this node's partition has quorum. Usage: quorum */
#include <corosync/corotypes.h>
#include <corosync/quorum.h>
#include <stdio.h>

int main(void)
{
    quorum_handle_t handle;
    uint32_t provider;
    int is_quorate;

    /* To follow changes, pass callbacks instead of NULL and call quorum_trackstart(). */
    cs_error_t result = quorum_initialize(&handle, NULL, &provider);
    if (result == CS_OK) {
        result = quorum_getquorate(handle, &is_quorate);
        quorum_finalize(handle);
    }
    if (result != CS_OK) {
        fprintf(stderr, "Cannot ask Corosync: %s\n", cs_strerror(result));
        return 1;
    }

    puts(is_quorate ? "This partition has quorum." : "This partition has no quorum.");
    return 0;
}
