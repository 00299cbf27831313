/*
 * Follows the changes of the CIB, as sbd and the fencer do. Prints `connected`, and `marked` when a node attribute `marker`
 * is created. Exits when the CIB manager ends the connection. With `once`, exits at the first change; with `deaf`, reads none.
 *
 *   subscriber reading|once|deaf
 */
#include <crm/cib.h>
#include <crm/crm.h>
#include <glib.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DESCRIPTORS 64

static void on_change(const char *event, xmlNode *message)
{
	char *text = dump_xml_unformatted(message);

	if (strstr(text, "name=\"marker\""))
		puts("marked");
	free(text);
}

static void on_disconnection(gpointer unused)
{
	puts("disconnected");
	_exit(0);
}

/* Waits until one of the sockets is closed at its other end, without reading anything. */
static void await_hangup(void)
{
	struct pollfd sockets[DESCRIPTORS];
	struct stat status;
	int count = 0;

	for (int fd = STDERR_FILENO + 1; fd < DESCRIPTORS; fd++)
		if (fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode))
			sockets[count++] = (struct pollfd){ .fd = fd };
	while (poll(sockets, count, -1) <= 0)
		;
}

int main(int argc, char **argv)
{
	setvbuf(stdout, NULL, _IOLBF, 0);
	crm_xml_init();

	cib_t *cib = cib_new();
	if (argc != 2 || cib->cmds->signon(cib, "subscriber", cib_query) != pcmk_ok)
		return 1;
	cib->cmds->set_connection_dnotify(cib, on_disconnection);
	if (cib->cmds->add_notify_callback(cib, "cib_diff_notify", on_change) != pcmk_ok)
		return 1;
	puts("connected");

	if (strcmp(argv[1], "deaf") == 0)
		await_hangup();
	else if (strcmp(argv[1], "once") == 0)
		g_main_context_iteration(NULL, TRUE);
	else
		g_main_loop_run(g_main_loop_new(NULL, FALSE));
	on_disconnection(NULL);
}
