/* Validation and upgrades. With an argument, leaves out the CIBs for which all schemas are tried. */
/* T_STORED few */
#include "xml.h"

#ifdef PACEMAKER_3
#include <crm/common/schemas.h>
#endif

#define CIB(schema, resources) "<cib " schema " admin_epoch='0' epoch='1' num_updates='0'><configuration><crm_config/><nodes/>" \
	"<resources>" resources "</resources><constraints/></configuration><status/></cib>"
#define PRIMITIVE "<primitive id='p' class='ocf' provider='heartbeat' type='Dummy'><operations>" \
	"<op id='o' name='start' interval='0' requires='nothing'/></operations></primitive>"

static const char *const CIBS[] = { CIB("validate-with='pacemaker-3.8'", ""), CIB("validate-with='none'", "<wrong/>"),
	CIB("validate-with='pacemaker-3.8'", "<wrong/>"), CIB("validate-with='pacemaker-2.10'", PRIMITIVE),
	CIB("validate-with='pacemaker-4.0'", ""), CIB("validate-with='pacemaker-2.10'", "<wrong/>"), CIB("", "") };

int main(int count, char **arguments)
{
	crm_xml_init();
	for (size_t index = 0; index < (count > 1 ? 4 : COUNT(CIBS)); index++) {
		xmlNode *cib = tree(CIBS[index]), *given = cib;
		int best = -5;
		gboolean is_usable;

		printf("\nCIB %zu\n", index);
		NUMBER(is_usable = cli_config_update(&cib, &best, index % 2));
		if (is_usable)
			NUMBER(best);
#ifndef PACEMAKER_3
		printf("error %d, warning %d\n", crm_config_error, crm_config_warning);
#endif
		NUMBER(cib == given);
		TREE(cib);
		free_xml(cib);
		cib = tree(CIBS[index]);
#ifdef PACEMAKER_3
		NUMBER(pcmk_update_configured_schema(&cib));
		TEXT(crm_element_value(cib, "validate-with"));
#else
		NUMBER(validate_xml(cib, "pacemaker-3.9", TRUE));
		NUMBER(validate_xml(cib, "none", TRUE));
		NUMBER(validate_xml(cib, "unknown", TRUE));
		NUMBER(validate_xml_verbose(cib));
		NUMBER(validate_xml(cib, NULL, FALSE));
		TEXT(crm_element_value(cib, "validate-with"));
		for (int mode = 0; mode < 3; mode++) {
			free_xml(cib);
			cib = tree(CIBS[index]);
			NUMBER(update_validation(&cib, &best, mode == 2 ? get_schema_version("pacemaker-3.1") : 0, mode > 0, TRUE));
			TEXT(get_schema_name(best));
			TREE(cib);
		}
#endif
		free_xml(cib);
	}
#ifdef PACEMAKER_3
	NUMBER(pcmk_update_configured_schema(NULL));
#else
	for (int number = -1; number < 32; number++)
		printf("%d: %s, %d\n", number, get_schema_name(number), get_schema_version(get_schema_name(number)));
	NUMBER(get_schema_version(NULL));
	NUMBER(get_schema_version("PACEMAKER-3.0"));
	TEXT(xml_latest_schema());
	NUMBER(update_validation(NULL, NULL, 0, TRUE, TRUE));
#endif
	crm_xml_cleanup();
	return 0;
}
