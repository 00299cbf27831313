/* T_FRESH: it prints what earlier programs would have changed. T_VARIANTS native file */
#include "common.h"

/* Removes the digest and the version, which differ between runs. */
static void strip(xmlNode *xml)
{
	static const char *const momentary[] = { "digest", "admin_epoch", "epoch", "num_updates", "cib-last-written" };

	for (size_t i = 0; i < sizeof(momentary) / sizeof(*momentary); i++)
		xml_remove_prop(xml, momentary[i]);
#ifdef PACEMAKER_3
	/* 3.0.0 records the user as the client */
	xml_remove_prop(xml, "update-client");
#endif
	for (xmlNode *each = xml->children; each; each = each->next)
		strip(each);
}

static void pinged(cib_t *cib, int options)
{
	xmlNode *output = NULL;
	int rc = cib->cmds->ping(cib, &output, options);

	if (output)
		strip(output);
	printf("%#x: %d\n", options, rc);
	show_xml("output", output);
	free_xml(output);
}

int main(int argc, char **argv)
{
	cib_t *cib = opened(argc, argv);

	IN_2_1(NUM(cib->cmds->ping(NULL, NULL, SYNC));)
	NUM(cib->cmds->ping(cib, NULL, SYNC));
	NUM(cib->cmds->signon(cib, "program", cib_command));
	pinged(cib, SYNC);
	pinged(cib, cib_sync_call | cib_scope_local);
	NUM(cib->cmds->ping(cib, NULL, SYNC));
	NUM(cib->cmds->signoff(cib));
	pinged(cib, SYNC);
	cib_delete(cib);
	return T_END();
}
