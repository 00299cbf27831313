/*
 * Measures a fencer: the time from a client's request until the fence agent starts, with one device and with many. The agent is
 * fence_bench (fence_agent.c), which writes the time of its start to /run/fence_bench. Prints one line per figure:
 * NAME DEVICES VALUE.
 *
 *   fencer SECONDS
 */
#include <crm/common/results.h>
#include <crm/stonith-ng.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define DEVICES 200
#define SAMPLES 1000

static long long now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static void check(const char *what, int code)
{
	if (code >= 0)
		return;
	fprintf(stderr, "%s: %s (%d)\n", what, pcmk_strerror(code), code);
	exit(1);
}

static int ascending(const void *a, const void *b)
{
	double x = *(const double *) a, y = *(const double *) b;

	return (x > y) - (x < y);
}

static void add_device(stonith_t *st, int number)
{
	char id[20], target[20];
	stonith_key_value_t *parameters = NULL;

	snprintf(id, sizeof(id), "d%d", number);
	snprintf(target, sizeof(target), "node%d", number);
	parameters = stonith_key_value_add(parameters, "pcmk_host_list", target);
	check("register_device", st->cmds->register_device(st, st_opt_sync_call, id, "stonith-ng", "fence_bench", parameters));
	stonith_key_value_freeall(parameters, 1, 1);
}

static void measure(stonith_t *st, int devices, double seconds)
{
	static double delays[SAMPLES];
	long long until = now() + seconds * 1e9;
	int count = 0;

	while (count < SAMPLES && now() < until) {
		long long requested = now(), began = 0;
		FILE *file;

		check("fence", st->cmds->fence(st, st_opt_sync_call, "node0", "off", 20, 0));
		file = fopen("/run/fence_bench", "r");
		if (!file || fscanf(file, "%lld", &began) != 1 || began < requested) {
			fprintf(stderr, "the agent did not start\n");
			exit(1);
		}
		fclose(file);
		delays[count++] = (began - requested) / 1e3;
	}
	qsort(delays, count, sizeof(double), ascending);
	printf("request_until_the_agent_runs,_µs %d %.1f\n", devices, delays[count / 2]);
	printf("request_until_the_agent_runs,_µs,_p99 %d %.1f\n", devices, delays[count * 99 / 100]);
}

int main(int argc, char **argv)
{
	double seconds = argc > 1 ? atof(argv[1]) : 1;
	stonith_t *st = stonith_api_new();
	int number;

	check("signon", st->cmds->connect(st, "bench", NULL));
	add_device(st, 0);
	measure(st, 1, seconds);
	for (number = 1; number < DEVICES; number++)
		add_device(st, number);
	measure(st, DEVICES, seconds);
	check("signoff", st->cmds->disconnect(st));
	stonith_api_delete(st);
	return 0;
}
