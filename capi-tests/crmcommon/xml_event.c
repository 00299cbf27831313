/* libcib and libcrmcommon work on each other's nodes, as they do in sbd. */
/* T_STORED */
#include "xml.h"

#include <crm/cib.h>

#define EVENT(code, diff) "<notify cib_rc='" code "'><cib_update_result>" diff "</cib_update_result></notify>"
#define DIFF(more, from, to, change) \
	"<diff format='2' " more "><version><source epoch='" from "'/><target epoch='" to "'/></version>" change "</diff>"
#define CREATE(path) "<change operation='create' path='" path "' position='0'><node id='1' uname='&lt;ü'/></change>"

int main(void)
{
	const char *events[] = { EVENT("0", DIFF("", "4", "5", CREATE("/cib/configuration/nodes"))),
		EVENT("0", DIFF("", "3", "4", CREATE("/cib/status"))), EVENT("0", DIFF("", "5", "6", CREATE("/cib/status"))),
		EVENT("0", DIFF("", "4", "5", CREATE("/cib/none"))), EVENT("0", DIFF("digest='wrong'", "4", "5", CREATE("/cib/status"))),
		EVENT("-22", DIFF("", "4", "5", "")), EVENT("0", ""), "<notify/>" };
	xmlNode *cib;

	crm_xml_init();
	cib = createEmptyCib(4);
	EACH(index, events) {
		xmlNode *event = tree(events[index]), *result = copy_xml(cib->last);

		/* libcib frees this tree, and with it the record of its deletions */
		crm_create_nvpair_xml(result, "i", "n", "v");
		xml_track_changes(result, NULL, NULL, false);
		free_xml(result->children);
		printf("event %zu: %d\n", index, cib_apply_patch_event(event, cib, &result, LOG_DEBUG));
		TREE(result);
		free_xml(result);
		free_xml(event);
	}
	xml_track_changes(cib, NULL, NULL, false);
	crm_create_nvpair_xml(pcmk_find_cib_element(cib, "status"), "i", "n", "v");
	NUMBER(xml_document_dirty(cib));
	NUMBER(cli_config_update(&cib, NULL, FALSE));
	TREE(cib);
	free_xml(cib);
	crm_xml_cleanup();
	return 0;
}
