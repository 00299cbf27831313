/*
 * Blocking AIS calls beside the round trip of a CPG message. The argument is the number of seconds for each figure. Prints
 * `NAME SIZE MICROSECONDS` for each round. The figures take turns, so that a change of the machine's load affects all.
 *
 * With the argument `member`, it only receives the CPG messages: like an AIS call, they reach one process on each node.
 */
#include "ais/ais.h"

#include <corosync/cpg.h>
#include <saCkpt.h>
#include <saLck.h>

enum { ROUNDS = 9, SECTION_ROUNDS = 3 };

static char data[1000];
static SaCkptIOVectorElementT element = { SA_CKPT_DEFAULT_SECTION_ID, data, sizeof data };
static cpg_handle_t group;
static SaCkptHandleT checkpoints;
static SaCkptCheckpointHandleT checkpoint;
static SaLckResourceHandleT resource;
static int is_delivered;

static double microseconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1e6 + now.tv_nsec / 1e3;
}

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t node, uint32_t pid, void *bytes, size_t size)
{
	is_delivered = 1;
}

static void send_and_receive(void)
{
	OK(cpg_mcast_joined(group, CPG_TYPE_AGREED, &(struct iovec){ data, sizeof data }, 1));
	for (is_delivered = 0; !is_delivered;)
		OK(cpg_dispatch(group, CS_DISPATCH_ONE));
}

static void write_section(void)
{
	OK(saCkptCheckpointWrite(checkpoint, &element, 1, NULL));
}

static void read_section(void)
{
	OK(saCkptCheckpointRead(checkpoint, &element, 1, NULL));
	EQUAL(element.readSize, sizeof data);
}

/* Makes one call: locks if it has no lock, and otherwise unlocks. */
static void toggle_lock(void)
{
	static SaLckLockIdT lock;
	static SaLckLockStatusT status;

	if (status == SA_LCK_LOCK_GRANTED) {
		OK(saLckResourceUnlock(lock, LONG));
		status = 0;
	} else {
		OK(saLckResourceLock(resource, &lock, SA_LCK_EX_LOCK_MODE, 0, 0, LONG, &status));
		EQUAL(status, SA_LCK_LOCK_GRANTED);
	}
}

static void measure(const char *name, void (*call)(void), double duration)
{
	double start = microseconds();
	long calls = 0;

	do {
		call();
		calls++;
	} while (microseconds() - start < duration);
	printf("%s,_µs 0 %f\n", name, (microseconds() - start) / calls);
}

static void create_checkpoint(SaUint32T sections)
{
	SaCkptCheckpointCreationAttributesT attributes = { SA_CKPT_WR_ALL_REPLICAS, 0, 0, sections, sizeof data, 8 };
	int flags = SA_CKPT_CHECKPOINT_CREATE | SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE;

	OK(saCkptCheckpointOpen(checkpoints, NAME("bench"), &attributes, flags, LONG, &checkpoint));
}

/* Creates a checkpoint with many sections, iterates over them and deletes it, as dlm_controld does. */
static void measure_sections(SaUint32T count)
{
	double start = microseconds();
	SaCkptSectionIterationHandleT iteration;
	SaCkptSectionDescriptorT section;

	create_checkpoint(count);
	for (SaUint32T n = 0; n < count; n++) {
		SaCkptSectionIdT id = { sizeof n, (SaUint8T *)&n };

		OK(saCkptSectionCreate(checkpoint, &(SaCkptSectionCreationAttributesT){ &id, SA_TIME_END }, data, 100));
	}
	OK(saCkptSectionIterationInitialize(checkpoint, SA_CKPT_SECTIONS_ANY, 0, &iteration));
	for (SaUint32T n = 0; n < count; n++)
		OK(saCkptSectionIterationNext(iteration, &section));
	OK(saCkptCheckpointClose(checkpoint));
	printf("creating_and_listing,_µs %u %f\n", count, microseconds() - start);
}

int main(int argc, char **argv)
{
	double duration = atof(argv[1]) * 1e6 / ROUNDS;
	SaLckHandleT locks;

	alarm(0);
	OK(cpg_initialize(&group, &(cpg_callbacks_t){ on_message }));
	UNTIL(cpg_join(group, &(struct cpg_name){ 5, "bench" }) == CS_OK);
	if (strcmp(argv[1], "member") == 0)
		return cpg_dispatch(group, CS_DISPATCH_BLOCKING);
	OK(saCkptInitialize(&checkpoints, NULL, &(SaVersionT){ 'B', 1, 1 }));
	OK(saLckInitialize(&locks, NULL, &(SaVersionT){ 'B', 3, 1 }));
	OK(saLckResourceOpen(locks, NAME("bench"), SA_LCK_RESOURCE_CREATE, LONG, &resource));
	create_checkpoint(1);
	for (int round = 0; round < ROUNDS; round++) {
		measure("CPG_message", send_and_receive, duration);
		measure("write", write_section, duration);
		measure("read", read_section, duration);
		measure("lock_or_unlock", toggle_lock, duration);
	}
	OK(saCkptCheckpointClose(checkpoint));
	for (int round = 0; round < SECTION_ROUNDS; round++) {
		measure_sections(1000);
		measure_sections(10000);
	}
	return 0;
}
