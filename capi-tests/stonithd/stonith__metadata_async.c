/* T_ONLY_2_1 */
#include "common.h"

extern int stonith__metadata_async(const char *agent, int timeout,
                                   void (*callback)(int pid, const result_t *result, void *data), void *data);

static void on_metadata(int pid, const result_t *result, void *data)
{
	pending++;
	printf("%s: exit=%d status=%d", (char *) data, result->exit_status, result->execution_status);
	show("reason", result->exit_reason);
	show("stdout", result->action_stdout);
	show("stderr", result->action_stderr);
	printf("\n");
	fflush(stdout);
}

int main(void)
{
	static char *const agents[] = {
		"fence_test", "fence_text", "fence_refusing", "fence_slow", "fence_silent", "fence_plain", "fence_none", "null",
		"fence_interpreter",
	};

	for (size_t i = 0; i < G_N_ELEMENTS(agents); i++) {
		int rc = stonith__metadata_async(agents[i], 2, on_metadata, agents[i]);

		printf("%s: %d, at once: %d\n", agents[i], rc, pending);
		await(1);
	}
	return T_END();
}
