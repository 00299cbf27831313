/* Callbacks that do not return. T_VARIANTS cancel exit throw jump */
#include "../unwind.hh"

#include <glib.h>

#include <crm/services.h>

static svc_action_t *new_action(void)
{
	const char *arguments[] = { "-c", "exit 3", NULL };
	svc_action_t *action = services_action_create_generic("/bin/sh", arguments);

	action->id = strdup("unwind");
	action->timeout = 10000;
	return action;
}

static void called(svc_action_t *)
{
	leave();
}

/* The library reports the new process immediately. */
static int begin(void)
{
	return services_action_async_fork_notify(new_action(), NULL, called);
}

/* The action ends in the main loop. */
static int in_loop(void)
{
	services_action_async(new_action(), called);
	while (leaving > 0)
		g_main_context_iteration(NULL, TRUE);
	return 0;
}

static void wait_for_one(void)
{
	svc_action_t *action = new_action();
	siginfo_t earlier;

	/* Pacemaker 3.0 misses the end of its child if an earlier one ends at the same time. */
	waitid(P_ALL, 0, &earlier, WEXITED | WNOWAIT);
	NUM(services_action_sync(action));
	NUM(action->rc);
	services_action_free(action);
}

int main(int, char **argv)
{
	method = argv[1];
	test_exit("process", begin);
	wait_for_one();
	test_exit("end", in_loop);
	wait_for_one();
	return T_END();
}
