/* The public list of callbacks for events follows their registrations. */
#include "common.h"

static void on_event(const char *event, xmlNode *msg)
{
	puts("first");
}

static void on_other_event(const char *event, xmlNode *msg)
{
	puts("second");
}

int main(int argc, char **argv)
{
	cib_t *cib = started(argc, argv);

	NUM(cib->cmds->add_notify_callback(cib, T_CIB_DIFF_NOTIFY, on_event));
	NUM(cib->cmds->add_notify_callback(cib, T_CIB_DIFF_NOTIFY, on_other_event));
	NUM(cib->cmds->add_notify_callback(cib, T_CIB_DIFF_NOTIFY, on_event));
	NUM(g_list_length(cib->notify_list));

	NUM(cib->cmds->del_notify_callback(cib, T_CIB_DIFF_NOTIFY, on_event));
	NUM(g_list_length(cib->notify_list));

	cib_free_notify(cib);
	NUM(g_list_length(cib->notify_list));
	return ended(cib);
}
