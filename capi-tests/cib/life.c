/* A connection to the CIB manager works in each phase of a process's life. */
/* T_NO_SANDBOX: it needs a second user */
#include "common.h"
#include "life.h"

static cib_t *cib;

static int life_open(void)
{
	crm_xml_init();
	cib = cib_new();
	return cib->cmds->signon(cib, "program", cib_command);
}

static int life_use(void)
{
	xmlNode *found = NULL;
	int failed = cib->cmds->query(cib, "nodes", &found, SYNC | cib_scope_local) != pcmk_ok || found == NULL;

	free_xml(found);
	return failed;
}

static int life_close(void)
{
	int rc = cib->cmds->signoff(cib);

	cib_delete(cib);
	return rc;
}
