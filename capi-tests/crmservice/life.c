/* The library works in each phase of a process's life. */
#define LIFE_WITHOUT_DAEMON
#include "common.h"
#include "life.h"

static int life_open(void)
{
	return 0;
}

/* The list of standards depends on whether systemd is on the system bus. */
static int life_use(void)
{
	GList *standards = resources_list_standards();
	svc_action_t *action = services_action_create_generic("/bin/true", NULL);
	int failed;

	action->timeout = 10000;
	failed = standards == NULL || !services_action_sync(action) || action->rc != 0;
	services_action_free(action);
	g_list_free_full(standards, free);
	return failed;
}

static int life_close(void)
{
	return 0;
}
