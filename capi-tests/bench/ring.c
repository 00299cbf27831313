/*
 * Measures a process group of several nodes, and the processor time of their daemons. One copy runs on each node. For each size,
 * first only the first node sends, then all of them do. A message counts when it is delivered. Every node receives all messages,
 * so all of them count the same.
 *
 *   ring INDEX HOSTS SECONDS       INDEX starts at 1
 *
 * Prints one line per phase: SENDERS SIZE MESSAGES SECONDS NANOSECONDS. The last value is the processor time of this node's
 * daemon.
 */
#include <corosync/cpg.h>
#include <dirent.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Pause between two phases, in which all nodes finish the first one. */
#define PAUSE_MS 30

/* Time without any delivery after which the ring counts as stuck. */
#define STUCK_MS 20000

static const size_t sizes[] = { 64, 320, 1600, 8000, 40000, 200000, 1000000 };
static uint64_t received, own, ends;
static size_t members;

/* Number of end messages in all phases together. */
static uint64_t all_ends;

/* Number of messages before each end message. A slow node may receive the next phase's messages before it prints its result. */
static uint64_t *received_before;

static uint32_t own_node;
static char message[1000000];

static void check(const char *what, cs_error_t error)
{
	if (error == CS_OK)
		return;
	fprintf(stderr, "%s: error %d\n", what, error);
	exit(1);
}

static double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

/* Counts messages. A message of one byte is the end of its sender's phase. */
static void deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *msg, size_t len)
{
	(void)handle, (void)group, (void)pid, (void)msg;
	if (len == 1) {
		received_before[ends++] = received;
		return;
	}
	received++;
	own += node == own_node;
}

static void changed(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *list, size_t count,
		    const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count)
{
	(void)handle, (void)group, (void)list, (void)left, (void)joined, (void)joined_count;
	members = count;
	/* After the last end message, members leave one by one. */
	if (!left_count || ends == all_ends)
		return;
	fprintf(stderr, "a member left\n");
	exit(1);
}

/* Waits for at most this time and dispatches what arrived. */
static int dispatch_events(cpg_handle_t handle, int milliseconds)
{
	struct pollfd fd = { .events = POLLIN };
	int ready;

	check("cpg_fd_get", cpg_fd_get(handle, &fd.fd));
	ready = poll(&fd, 1, milliseconds);
	if (ready > 0)
		check("cpg_dispatch", cpg_dispatch(handle, CS_DISPATCH_ALL));
	return ready > 0;
}

/* Waits for messages that must arrive; exits with an error if they do not. */
static void await_more(cpg_handle_t handle)
{
	if (dispatch_events(handle, STUCK_MS))
		return;
	fprintf(stderr, "nothing delivered for %d ms\n", STUCK_MS);
	exit(1);
}

static void send_one(cpg_handle_t handle, size_t size)
{
	struct iovec part = { message, size };
	cs_error_t error;

	while ((error = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &part, 1)) == CS_ERR_TRY_AGAIN)
		dispatch_events(handle, 1);
	check("cpg_mcast_joined", error);
}

/* Returns the process id of this node's daemon, the only process with that name in its namespace. */
static int daemon_pid(void)
{
	DIR *folder = opendir("/proc");
	struct dirent *entry;
	char path[300], name[32];
	int found = 0;

	while (folder && !found && (entry = readdir(folder))) {
		FILE *file;

		snprintf(path, sizeof path, "/proc/%s/comm", entry->d_name);
		if (!atoi(entry->d_name) || !(file = fopen(path, "r")))
			continue;
		if (fgets(name, sizeof name, file) && !strcmp(name, "corosync\n"))
			found = atoi(entry->d_name);
		fclose(file);
	}
	if (folder)
		closedir(folder);
	return found;
}

/* Returns the processor time of all threads of the daemon, in nanoseconds. */
static uint64_t daemon_cpu(int pid)
{
	char path[300];
	struct dirent *entry;
	uint64_t sum = 0, one;
	DIR *folder;

	snprintf(path, sizeof path, "/proc/%d/task", pid);
	folder = opendir(path);
	while (folder && (entry = readdir(folder))) {
		FILE *file;

		snprintf(path, sizeof path, "/proc/%d/task/%s/schedstat", pid, entry->d_name);
		if (entry->d_name[0] == '.' || !(file = fopen(path, "r")))
			continue;
		if (fscanf(file, "%lu", &one) == 1)
			sum += one;
		fclose(file);
	}
	if (folder)
		closedir(folder);
	return sum;
}

/* Sends for this time, in bursts for which the event ring buffer has room, and receives. Then sends the end message. */
static void sender(cpg_handle_t handle, size_t size, double seconds)
{
	uint64_t burst = size < 8000 ? 64 : 4, sent = 0, first = own;
	double start = now();

	do {
		for (uint64_t i = 0; i < burst; i++, sent++)
			send_one(handle, size);
		dispatch_events(handle, 0);
		while (sent > own - first + 4 * burst)
			await_more(handle);
	} while (now() - start < seconds);
	send_one(handle, 1);
}

/* Runs a phase. It ends with the last end message, which all nodes receive at the same point of the message order. */
static void phase(cpg_handle_t handle, int sends, int senders, size_t size, double seconds, uint64_t *ended)
{
	if (sends)
		sender(handle, size, seconds);
	*ended += senders;
	while (ends < *ended)
		await_more(handle);
}

static void pause_between(void)
{
	struct timespec t = { .tv_nsec = PAUSE_MS * 1000000L };

	nanosleep(&t, NULL);
}

int main(int argc, char **argv)
{
	int index = argc > 1 ? atoi(argv[1]) : 1, hosts = argc > 2 ? atoi(argv[2]) : 1, pid = daemon_pid();
	double seconds = argc > 3 ? atof(argv[3]) : 1;
	cpg_callbacks_t callbacks = { deliver, changed };
	struct cpg_name group = { 5, "bench" };
	int steps = sizeof sizes / sizeof *sizes;
	uint64_t ended = 0;
	cpg_handle_t handle;

	all_ends = hosts + steps + (hosts > 1 ? hosts * steps : 0);
	received_before = calloc(all_ends, sizeof *received_before);
	check("calloc", received_before ? CS_OK : CS_ERR_NO_MEMORY);
	check("cpg_initialize", cpg_initialize(&handle, &callbacks));
	check("cpg_local_get", cpg_local_get(handle, &own_node));
	check("cpg_join", cpg_join(handle, &group));
	while (members < (size_t)hosts)
		await_more(handle);
	/* A phase without messages, after which all members have joined. */
	send_one(handle, 1);
	phase(handle, 0, hosts, 0, 0, &ended);
	for (int senders = 1; senders <= hosts; senders += hosts > 1 ? hosts - 1 : 1) {
		for (int i = 0; i < steps; i++) {
			uint64_t before = received_before[ended - 1], messages, cpu;
			double start;

			pause_between();
			cpu = daemon_cpu(pid);
			start = now();
			phase(handle, index <= senders, senders, sizes[i], seconds, &ended);
			messages = received_before[ended - 1] - before;
			printf("%d %zu %lu %.6f %lu\n", senders, sizes[i], messages, now() - start, daemon_cpu(pid) - cpu);
			fflush(stdout);
		}
	}
	check("cpg_finalize", cpg_finalize(handle));
	free(received_before);
	return 0;
}
