/*
 * Round trips between two clients of Heartbeat. Without arguments, it answers until it is killed. With the name of the other
 * node, it prints a line for each round trip: NAME 0 MILLISECONDS.
 */
#include <hb_api.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define ROUNDS 15

static ll_cluster_t *cluster;

static double milliseconds(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1e3 + t.tv_nsec / 1e6;
}

static void send_to(const char *node, const char *type)
{
	struct ha_msg *message = ha_msg_new(1);

	if (ha_msg_add(message, F_TYPE, type) != HA_OK || cluster->llc_ops->sendnodemsg(cluster, message, node) != HA_OK)
		exit(1);
	ha_msg_del(message);
}

static struct ha_msg *await(const char *type)
{
	struct ha_msg *message;

	while ((message = cluster->llc_ops->readmsg(cluster, 1)) != NULL) {
		if (strcmp(ha_msg_value(message, F_TYPE), type) == 0)
			return message;
		ha_msg_del(message);
	}
	exit(1);
}

int main(int argc, char **argv)
{
	cluster = ll_cluster_new("heartbeat");
	if (cluster->llc_ops->signon(cluster, "bench") != HA_OK)
		return 1;
	while (argc == 1) {
		struct ha_msg *request = await("request");

		send_to(ha_msg_value(request, F_ORIG), "reply");
		ha_msg_del(request);
	}
	for (int round = 0; round < ROUNDS; round++) {
		double begin = milliseconds();

		send_to(argv[1], "request");
		ha_msg_del(await("reply"));
		printf("round_trip_of_a_client,_ms 0 %f\n", milliseconds() - begin);
	}
	return 0;
}
