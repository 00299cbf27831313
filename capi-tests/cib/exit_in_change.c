/* A signal ends the program in the middle of a change of a file's CIB. The exit handler still saves the earlier changes. */
#include "common.h"
#include <libxml/xmlmemory.h>
#include <signal.h>

static cib_t *cib;
static int is_armed;

/* Both libraries validate a change with libxml2. */
static void *allocate(size_t size)
{
	static int count;

	if (is_armed && ++count == 10)
		raise(SIGTERM);
	return malloc(size);
}

static void on_term(int number)
{
	exit(0);
}

static void save(void)
{
	NUM(cib->cmds->signoff(cib));
	NUM(system("grep -o 'uname=\"[a-z]*\"' /run/cib.xml"));
	(void) T_END();
}

int main(void)
{
	char *arguments[] = { "program", "file" };
	xmlNode *second;

	cib = opened(2, arguments);
	NUM(cib->cmds->signon(cib, "program", cib_command));
	NUM(cib->cmds->create(cib, "nodes", string2xml("<node id=\"1\" uname=\"first\"/>"), SYNC));
	second = string2xml("<node id=\"2\" uname=\"second\"/>");

	atexit(save);
	signal(SIGTERM, on_term);
	xmlMemSetup(free, allocate, realloc, strdup);
	is_armed = 1;
	NUM(cib->cmds->create(cib, "nodes", second, SYNC));
	return 1;
}
