/* Lists the devices that can fence NODE. With an action, it REALLY FENCES that node.
 * Usage: fence NODE [reboot|off|on] */
#include <crm/crm.h>
#include <crm/stonith-ng.h>
#include <stdio.h>

#define TIMEOUT_S 120

/* Returns a negative error code on failure. */
static int list_devices(stonith_t *fencer, const char *node)
{
    stonith_key_value_t *devices = NULL;
    int result = fencer->cmds->query(fencer, st_opt_sync_call, node, &devices, TIMEOUT_S);

    for (stonith_key_value_t *device = devices; device != NULL; device = device->next) {
        printf("%s can fence %s.\n", device->value, node);
    }
    if (result == 0) {
        printf("No device on this node can fence %s.\n", node);
    }
    stonith_key_value_freeall(devices, 1, 1);
    return result;
}

int main(int argc, char **argv)
{
    if (argc < 2 || argv[1][0] == '-') {
        fputs("Usage: fence NODE [reboot|off|on]\n", stderr);
        return 2;
    }
    const char *node = argv[1], *action = argv[2];

    stonith_t *fencer = stonith_api_new();
    int result = fencer->cmds->connect(fencer, "fence-example", NULL);
    if (result == pcmk_ok) {
        result = list_devices(fencer, node);
    }

    /* The fencers of all nodes choose the device and the node that runs it. A synchronous call waits for the result. */
    if (result >= 0 && action != NULL) {
        result = fencer->cmds->fence(fencer, st_opt_sync_call, node, action, TIMEOUT_S, 0);
        printf("%s of %s: %s\n", action, node, result == pcmk_ok ? "done" : "failed");
    }
    if (result < 0) {
        fprintf(stderr, "The request to the fencer failed: %s\n", pcmk_strerror(result));
    }

    stonith_api_delete(fencer);
    return result < 0;
}
