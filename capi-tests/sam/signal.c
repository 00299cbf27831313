/* A signal handler may finalize the library, whichever of its calls it interrupts. */
#include "sam.h"
#include <sys/time.h>

static void on_signal(int number)
{
	_exit(sam_finalize() == CS_OK ? 0 : 1);
}

static void interrupted(void)
{
	struct itimerval soon = { .it_value = { 0, 10000 } };
	size_t size;

	NEED(sam_initialize(0, SAM_RECOVERY_POLICY_QUIT));
	child();
	alarm(5);
	signal(SIGPROF, on_signal);
	setitimer(ITIMER_PROF, &soon, NULL);
	for (;;)
		sam_data_getsize(&size);
}

int main(void)
{
	for (int i = 0; i < 10; i++)
		scenario("interrupted", interrupted);
	return T_END();
}
