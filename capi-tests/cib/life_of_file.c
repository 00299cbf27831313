/* A CIB in a file can be changed, which needs the schemas, in each phase of a process's life. */
#define LIFE_WITHOUT_DAEMON
#include "common.h"
#include "life.h"

static cib_t *cib;

static int life_open(void)
{
	crm_xml_init();
	cib = cib_file_new("/run/cib.xml");
	return system("cp /run/empty.xml /run/cib.xml") || cib->cmds->signon(cib, "program", cib_command);
}

static int life_use(void)
{
	xmlNode *node = string2xml("<node id=\"1\" uname=\"n1\"/>");
	int rc = cib->cmds->modify(cib, "nodes", node, SYNC | cib_can_create);

	free_xml(node);
	return rc;
}

static int life_close(void)
{
	int rc = cib->cmds->signoff(cib);

	cib_delete(cib);
	return rc;
}
