/*
 * Plays CCM's daemon within the test program, so that each notice arrives at a known moment. The local node is the second of four.
 * With the argument `systole`, programs also make the calls that Debian's libraries answer wrongly or do not survive.
 */
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define SHOW(call) printf("%s = %d\n", #call, (int)(call))
/* Repeats a call until it has read everything. Debian's libraries return at the end of each of their buffers. */
#define DRAIN(call) \
	do { \
		int result, unread; \
		do \
			result = call; \
		while (ioctl(fd, FIONREAD, &unread) == 0 && unread > 0); \
		printf("%s = %d\n", #call, result); \
	} while (0)
#define NOTICE(...) send_frame((int[]){ __VA_ARGS__ }, sizeof((int[]){ __VA_ARGS__ }))
/* The further arguments are pairs of an id and a birth. */
#define MEMBERS(instance, quorum, ...) \
	(send_nodes(), NOTICE(2, sizeof((int[]){ __VA_ARGS__ }) / (2 * sizeof(int)), instance, quorum, __VA_ARGS__))

enum { EVICTED = 1, IN_FLUX = 3 };

static int listener, connection;

static void start_daemon(void)
{
	struct sockaddr_un address = { AF_UNIX, "/run/heartbeat/ccm/ccm" };

	unlink(address.sun_path);
	listener = socket(AF_UNIX, SOCK_STREAM, 0);
	assert(bind(listener, (struct sockaddr *)&address, sizeof address) == 0 && listen(listener, 5) == 0);
}

static void accept_client(void)
{
	connection = accept(listener, NULL, NULL);
	assert(connection >= 0);
}

static void send_frame(const void *payload, int size)
{
	int frame[300] = { size, 0xabcd };

	memcpy(frame + 2, payload, size);
	assert(write(connection, frame, 8 + size) == 8 + size);
}

static void send_nodes(void)
{
	struct {
		int type, count, own;
		struct {
			int id;
			char name[255];
		} nodes[4];
	} list = { 4, 4, 1, { { 0, "ash" }, { 1, "birch" }, { 2, "cedar" }, { 3, "douglas-fir.with-a-long-domain.example" } } };

	send_frame(&list, sizeof list);
}

static int is_open(int fd)
{
	return fcntl(fd, F_GETFD) != -1;
}
