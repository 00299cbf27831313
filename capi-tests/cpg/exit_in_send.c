/* A signal ends a member while the library copies its message. The exit handler says goodbye and leaves the group. */
#include "common.h"
#include <signal.h>
#include <sys/mman.h>

static cpg_handle_t member;

static void on_fault(int number)
{
	exit(0);
}

static void leave(void)
{
	struct cpg_name group = name("exit");

	T_NAMED("say", say(member, "goodbye"));
	T(cpg_leave(member, &group));
	T(cpg_finalize(member));
}

int main(void)
{
	cpg_handle_t watcher = connected();
	int status = -1;

	joined(watcher, "exit");
	if (fork() == 0) {
		char *unreadable = mmap(NULL, 1000, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
		struct iovec pieces[] = { { "never sent", 10 }, { unreadable, 1000 } };

		alarm(20);
		member = connected();
		joined(member, "exit");
		atexit(leave);
		signal(SIGSEGV, on_fault);
		T(cpg_mcast_joined(member, CPG_TYPE_AGREED, pieces, 2));
		_exit(1);
	}
	wait(&status);
	NUM(status);
	dispatch_until_quiet(watcher);
	return T_END();
}
