/* Internal functions that create and read messages. */
/* T_ONLY_2_1 */
#include "common.h"

#include <crm/common/xml.h>

extern xmlNode *create_level_registration_xml(const char *node, const char *pattern, const char *attr, const char *value,
                                              int level, const stonith_key_value_t *devices);
extern xmlNode *create_device_registration_xml(const char *id, enum stonith_namespace space, const char *agent,
                                               const stonith_key_value_t *params, const char *provides);
extern xmlNode *stonith_create_op(int call, const char *token, const char *op, xmlNode *data, int options);
extern void stonith__xe_set_result(xmlNode *xml, const result_t *result);
extern void stonith__xe_get_result(xmlNode *xml, result_t *result);
extern xmlNode *stonith__find_xe_with_result(xmlNode *xml);
extern void stonith__device_parameter_flags(uint32_t *flags, const char *device, xmlNode *metadata);

/* Prints a node and frees it. */
static void print(const char *what, xmlNode *node)
{
	char *text = node ? dump_xml_unformatted(node) : NULL;

	printf("%s: %s\n", what, text ? text : "(null)");
	free(text);
	free_xml(node);
}

static void set_result(const char *what, const result_t *result)
{
	xmlNode *node = create_xml_node(NULL, "m");

	stonith__xe_set_result(node, result);
	print(what, node);
}

static void get_result(const char *text)
{
	xmlNode *node = string2xml(text), *found = stonith__find_xe_with_result(node);
	result_t result = { 77, 77, NULL, NULL, NULL };

	printf("%s: in %s", text, found ? (const char *) found->name : "(null)");
	stonith__xe_get_result(found ? found : node, &result);
	printf(" exit=%d status=%d", result.exit_status, result.execution_status);
	show("reason", result.exit_reason);
	show("stdout", result.action_stdout);
	show("stderr", result.action_stderr);
	printf("\n");
	free(result.exit_reason);
	free(result.action_stdout);
	free_xml(node);
}

static void flags(const char *text)
{
	xmlNode *node = string2xml(text);
	uint32_t flags = 1;

	stonith__device_parameter_flags(&flags, "device", node);
	printf("%s: %u\n", text, flags);
	free_xml(node);
}

int main(void)
{
	stonith_key_value_t *params = pairs("q", "1", "r", "<\">", NULL), *devices = stonith_key_value_add(NULL, NULL, "d1");

	devices = stonith_key_value_add(devices, NULL, "d2");
	print("device", create_device_registration_xml("d", st_namespace_rhcs, "fence_test", params, "unfencing"));
	print("any", create_device_registration_xml("d", st_namespace_any, "fence_test", NULL, NULL));
	print("invalid", create_device_registration_xml("d", st_namespace_invalid, "fence_none", NULL, NULL));
	print("internal", create_device_registration_xml("d", st_namespace_internal, "fence_watchdog", NULL, NULL));
	print("plugin", create_device_registration_xml("d", st_namespace_any, "external/ssh", params, NULL));
	print("level", create_level_registration_xml("t1", NULL, NULL, NULL, 1, devices));
	print("pattern", create_level_registration_xml(NULL, "t.*", NULL, NULL, 2, devices));
	print("attribute", create_level_registration_xml(NULL, NULL, "a", "b", 3, NULL));
	print("no target", create_level_registration_xml(NULL, NULL, "a", NULL, 3, NULL));
	xmlNode *data = create_xml_node(NULL, "data");

	print("request", stonith_create_op(5, "token", "st_query", data, 4096));
	print("request without data", stonith_create_op(5, "token", "st_query", NULL, 0));
	free_xml(data);
	set_result("no result", NULL);
	set_result("success", &(result_t) { 0, 0, NULL, "output\n", NULL });
	set_result("failure", &(result_t) { 1, 0, "reason", NULL, "error" });
	set_result("timeout", &(result_t) { 1, 2, "reason", NULL, NULL });
	get_result("<m/>");
	get_result("<m><n rc-code='3' op-status='4' exit-reason='why' st_output='a'/></m>");
	get_result("<m><n rc-code='3'/></m>");
	get_result("<m st_rc='-62'/>");
	get_result("<m st_rc='-115'/>");
	get_result("<m st_rc='0'/>");
	flags("<a/>");
	flags("<a><parameter name='port'/></a>");
	flags("<a><b><parameter name='PLUG'/><parameter/></b><parameter name='port'/></a>");
	stonith_key_value_freeall(params, 1, 1);
	stonith_key_value_freeall(devices, 1, 1);
	return T_END();
}
