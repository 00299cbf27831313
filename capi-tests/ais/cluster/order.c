/*
 * "order writer COUNT" writes numbers to a checkpoint and announces each through CPG. "order reader COUNT", on another node, must
 * find each announced number or a later one. Before each batch it stops its aisd, so that a read meets writes that are not applied.
 */
#include "../ais.h"

#include <corosync/cpg.h>
#include <saCkpt.h>

enum { BATCH = 100, BACKLOG = 10, READY = -1 };

static SaCkptSectionIdT section = SA_CKPT_DEFAULT_SECTION_ID;
static SaCkptCheckpointHandleT checkpoint;
static cpg_handle_t group;
static size_t members;
static int heard;
static pid_t aisd;

static void on_message(cpg_handle_t h, const struct cpg_name *name, uint32_t node, uint32_t pid, void *data, size_t size)
{
	memcpy(&heard, data, sizeof heard);
}

static void on_change(cpg_handle_t h, const struct cpg_name *name, const struct cpg_address *all, size_t count,
		      const struct cpg_address *left, size_t leavers, const struct cpg_address *joined, size_t joiners)
{
	members = count;
}

static void announce(int number)
{
	UNTIL(cpg_mcast_joined(group, CPG_TYPE_AGREED, &(struct iovec){ &number, sizeof number }, 1) == CS_OK);
}

static void await(int number)
{
	for (heard = 0; heard != number;)
		EQUAL(cpg_dispatch(group, CS_DISPATCH_ONE), CS_OK);
}

static void write_number(int number)
{
	if (number % BATCH == 1) {
		await(READY);
		for (int i = 0; i < BACKLOG; i++)
			OK(saCkptSectionOverwrite(checkpoint, &section, &(int){ 0 }, sizeof number));
	}
	OK(saCkptSectionOverwrite(checkpoint, &section, &number, sizeof number));
	announce(number);
}

static void *continue_aisd(void *unused)
{
	t_sleep(3);
	EQUAL(kill(aisd, SIGCONT), 0);
	return NULL;
}

static void read_number(int number)
{
	int found = 0;

	if (number % BATCH == 1) {
		EQUAL(kill(aisd, SIGSTOP), 0);
		announce(READY);
	}
	await(number);
	if (number % BATCH == 1)
		pthread_detach(start_thread(continue_aisd));
	OK(saCkptCheckpointRead(checkpoint, &(SaCkptIOVectorElementT){ section, &found, sizeof found }, 1, NULL));
	CHECK(found >= number);
}

int main(int argc, char **argv)
{
	SaCkptCheckpointCreationAttributesT attributes = { SA_CKPT_WR_ALL_REPLICAS, sizeof(int), 0, 1, sizeof(int), 0 };
	SaCkptCheckpointOpenFlagsT flags = SA_CKPT_CHECKPOINT_CREATE | SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE;
	FILE *file = fopen("/run/aisd.pid", "r");
	SaCkptHandleT service;

	CHECK(argc == 3 && file && fscanf(file, "%d", &aisd) == 1);
	OK(saCkptInitialize(&service, NULL, &(SaVersionT){ 'B', 1, 1 }));
	OK(saCkptCheckpointOpen(service, NAME("order"), &attributes, flags, 0, &checkpoint));
	EQUAL(cpg_initialize(&group, &(cpg_callbacks_t){ on_message, on_change }), CS_OK);
	UNTIL(cpg_join(group, &(struct cpg_name){ 5, "order" }) == CS_OK);
	while (members < 2)
		EQUAL(cpg_dispatch(group, CS_DISPATCH_ONE), CS_OK);
	int is_writer = strcmp(argv[1], "writer") == 0, count = atoi(argv[2]);
	for (int number = 1; number <= count; number++)
		(is_writer ? write_number : read_number)(number);
	if (is_writer)
		await(count);
	return 0;
}
