/*
 * Times the calls of Pacemaker's libraries that need no daemon, on a CIB with RESOURCES resources named rsc0, rsc1 and so on.
 * Without a CIB, times those that take none.
 *
 *   calls_local SECONDS [CIB_FILE RESOURCES]
 */
#include <crm/cib.h>
#include <crm/common/iso8601.h>
#include <crm/pengine/rules.h>
#include <crm/pengine/status.h>
#include <crm/services.h>
#include <pthread.h>

#include "calls.h"

#define SCRATCH_FILE "/run/calls.xml"

static xmlNode *cib;
static char last_id[40], last_xpath[80];

static void time_text(const char *file)
{
	char *text = dump_xml_unformatted(cib), *made;
	xmlNode *tree;

	COMPUTES("`string2xml`", , NEED(tree = string2xml(text)), free_xml(tree));
	COMPUTES("`filename2xml`", , NEED(tree = filename2xml(file)), free_xml(tree));
	COMPUTES("`dump_xml_unformatted`", , NEED(made = dump_xml_unformatted(cib)), free(made));
	COMPUTES("`dump_xml_formatted`", , NEED(made = dump_xml_formatted(cib)), free(made));
	COMPUTES("`write_xml_file`", , NEED(write_xml_file(cib, SCRATCH_FILE, FALSE) > 0), );
	COMPUTES("`calculate_on_disk_digest`", , NEED(made = calculate_on_disk_digest(cib)), free(made));
	COMPUTES("`calculate_xml_versioned_digest`", ,
		 NEED(made = calculate_xml_versioned_digest(cib, FALSE, TRUE, CRM_FEATURE_SET)), free(made));
	free(text);
}

static void time_trees(void)
{
	xmlNode *resources = pcmk_find_cib_element(cib, "resources"), *tree;
	xmlNode *last = find_entity(resources, "primitive", last_id), *update = copy_xml(last);
	xmlXPathObject *found;
	char *path;

	COMPUTES("`copy_xml`", , NEED(tree = copy_xml(cib)), free_xml(tree));
	COMPUTES("`free_xml`", tree = copy_xml(cib), free_xml(tree), );
	COMPUTES("`sorted_xml`", , NEED(tree = sorted_xml(cib, NULL, TRUE)), free_xml(tree));
	COMPUTES("`find_entity`", , NEED(find_entity(resources, "primitive", last_id)), );
	COMPUTES("`pcmk_find_cib_element`", , NEED(pcmk_find_cib_element(cib, "constraints")), );
	COMPUTES("`get_xpath_object`", , NEED(get_xpath_object(last_xpath, cib, LOG_DEBUG)), );
	COMPUTES("`xpath_search`", , NEED(found = xpath_search(cib, "//lrm_rsc_op[@rc-code='0']")), freeXpathObject(found));
	COMPUTES("`xml_get_path`", , NEED(path = xml_get_path(last)), free(path));
	COMPUTES("`update_xml_child`", , NEED(update_xml_child(cib, update)), );
	/* upstream crashes on a tree that was parsed */
	tree = copy_xml(cib);
	COMPUTES("`replace_xml_child`", , NEED(replace_xml_child(NULL, tree, update, FALSE)), );
	free_xml(tree);
	COMPUTES("`find_xml_children`", tree = NULL,
		 NEED(find_xml_children(&tree, cib, "primitive", "id", last_id, FALSE)), free_xml(tree));
	COMPUTES("`fix_plus_plus_recursive`", , fix_plus_plus_recursive(cib), );
	free_xml(update);
}

/* Changes an attribute of the last resource. */
static void change(xmlNode *tree)
{
	crm_xml_add(find_entity(pcmk_find_cib_element(tree, "resources"), "primitive", last_id), "description", "changed");
}

static xmlNode *changed_copy(bool is_tracked)
{
	xmlNode *copy = copy_xml(cib);

	if (is_tracked)
		xml_track_changes(copy, NULL, NULL, false);
	change(copy);
	return copy;
}

/* Returns the patchset of one change, made as the CIB manager does. */
static xmlNode *patchset_of_change(bool is_tracked, bool has_digest)
{
	xmlNode *tree = changed_copy(is_tracked), *patchset;

	if (!is_tracked)
		xml_calculate_changes(cib, tree);
	NEED(patchset = xml_create_patchset(2, cib, tree, NULL, true));
	xml_accept_changes(tree);
	patchset_process_digest(patchset, cib, tree, has_digest);
	free_xml(tree);
	return patchset;
}

static void time_changes(void)
{
	xmlNode *plain = patchset_of_change(true, false), *with_digest = patchset_of_change(true, true);
	xmlNode *event = create_xml_node(NULL, "notify"), *tree, *made, *old;
	char text[200];

	COMPUTES("`xml_track_changes`", tree = copy_xml(cib), xml_track_changes(tree, NULL, NULL, false), free_xml(tree));
	COMPUTES("`xml_accept_changes`", tree = changed_copy(true), xml_accept_changes(tree), free_xml(tree));
	COMPUTES("`xml_create_patchset`", tree = changed_copy(true), NEED(made = xml_create_patchset(2, cib, tree, NULL, true)),
		 free_xml(made); free_xml(tree));
	/* upstream leaves marks in the old tree */
	COMPUTES("`xml_calculate_changes`", old = copy_xml(cib); tree = changed_copy(false), xml_calculate_changes(old, tree),
		 free_xml(old); free_xml(tree));
	COMPUTES("copy, track, change and create a patchset", , made = patchset_of_change(true, false), free_xml(made));

	tree = copy_xml(cib);
	xml_track_changes(tree, NULL, NULL, false);
	change(tree);
	COMPUTES("`xml_document_dirty`", , NEED(xml_document_dirty(tree)), );
	free_xml(tree);

	old = copy_xml(cib);
	tree = changed_copy(false);
	xml_calculate_changes(old, tree);
	COMPUTES("`xml_document_dirty` after `xml_calculate_changes`", , NEED(xml_document_dirty(tree)), );
	free_xml(old);
	free_xml(tree);

	tree = copy_xml(cib);
	COMPUTES("`xml_apply_patchset`", , NEED(xml_apply_patchset(tree, plain, false) == pcmk_ok), );
	COMPUTES("`xml_apply_patchset` with a digest", , NEED(xml_apply_patchset(tree, with_digest, false) == pcmk_ok), );
	snprintf(text, sizeof text, "<diff format='2'><change operation='create' path='/cib/configuration/resources' "
		 "position='%ld'><primitive id='new' class='ocf' provider='bench' type='Agent'/></change></diff>", input_size);
	made = string2xml(text);
	COMPUTES("`xml_apply_patchset` with a new resource", , NEED(xml_apply_patchset(tree, made, false) == pcmk_ok),
		 free_xml(find_entity(pcmk_find_cib_element(tree, "resources"), "primitive", "new")));
	free_xml(made);
	free_xml(tree);

	crm_xml_add_int(event, "cib_rc", pcmk_ok);
	add_message_xml(event, "cib_update_result", plain);
	COMPUTES("`cib_apply_patch_event`", made = NULL, NEED(cib_apply_patch_event(event, cib, &made, LOG_TRACE) == pcmk_ok),
		 free_xml(made));
	free_xml(event);
	free_xml(plain);
	free_xml(with_digest);
}

static void *validate(void *unused)
{
	NEED(validate_xml(cib, NULL, TRUE));
	return unused;
}

static void time_schemas(void)
{
	pthread_t thread;
	xmlNode *tree;

	COMPUTES("`validate_xml`", , validate(NULL), );
	COMPUTES("`validate_xml` in a new thread", , pthread_create(&thread, NULL, validate, NULL); pthread_join(thread, NULL), );
	COMPUTES("`cli_config_update`", tree = copy_xml(cib), NEED(cli_config_update(&tree, NULL, TRUE)), free_xml(tree));
}

static void time_status(void)
{
	pe_working_set_t *set = pe_new_working_set();

	COMPUTES("`cluster_status`", set->input = copy_xml(cib), NEED(cluster_status(set)), pe_reset_working_set(set));
	COMPUTES("`pe_reset_working_set`", set->input = copy_xml(cib); cluster_status(set), pe_reset_working_set(set), );
	set->input = copy_xml(cib);
	NEED(cluster_status(set));
	COMPUTES("`pe_find_resource`", , NEED(pe_find_resource(set->resources, last_id)), );
	pe_free_working_set(set);
}

static void time_file(void)
{
	xmlNode *update = create_xml_node(NULL, "primitive"), *found;
	cib_t *file = cib_file_new(SCRATCH_FILE);
	int serial = 0;

	NEED(write_xml_file(cib, SCRATCH_FILE, FALSE) > 0);
	crm_xml_add(update, "id", last_id);
	COMPUTES("file: `signon`", , NEED(file->cmds->signon(file, "bench", cib_command) == pcmk_ok), file->cmds->signoff(file));
	NEED(file->cmds->signon(file, "bench", cib_command) == pcmk_ok);
	COMPUTES("file: `query`", , NEED(file->cmds->query(file, NULL, &found, cib_sync_call) == pcmk_ok), free_xml(found));
	COMPUTES("file: `query` by XPath", ,
		 NEED(file->cmds->query(file, last_xpath, &found, cib_sync_call | cib_xpath) == pcmk_ok), free_xml(found));
	COMPUTES("file: `modify`", crm_xml_add_int(update, "description", serial++),
		 NEED(file->cmds->modify(file, "resources", update, cib_sync_call) == pcmk_ok), );
	file->cmds->signoff(file);
	cib_delete(file);
	free_xml(update);
}

static void time_values(void)
{
	const char *magic = "0:0;12:3:0:00000000-0000-4000-8000-000000000000";
	xmlNode *small = string2xml("<parameters ip='192.0.2.1' nic='eth0' cidr_netmask='24'/>"), *tree;
	crm_time_t *now = crm_time_new("2026-03-01 12:00:00Z"), *time;
	char *text, *task;
	guint interval;
	int number;

	COMPUTES("`crm_element_value`", , NEED(crm_element_value(small, "cidr_netmask")), );
	COMPUTES("`crm_xml_add`", , NEED(crm_xml_add(small, "nic", cpu_samples.count % 2 ? "eth0" : "eth1")), );
	COMPUTES("`create_xml_node`", , NEED(tree = create_xml_node(small, "child")), free_xml(tree));
	COMPUTES("`calculate_operation_digest`", , NEED(text = calculate_operation_digest(small, NULL)), free(text));
	COMPUTES("`crm_xml_escape`", , NEED(text = crm_xml_escape("a <text> with \"quotes\" & more")), free(text));
	COMPUTES("`parse_op_key`", , NEED(parse_op_key("rsc1_monitor_10000", &text, &task, &interval)), free(text); free(task));
	COMPUTES("`decode_transition_magic`", ,
		 NEED(decode_transition_magic(magic, &text, &number, &number, &number, &number, &number)), free(text));
	COMPUTES("`crm_get_msec`", , NEED(crm_get_msec("20s") == 20000), );
	COMPUTES("`crm_parse_interval_spec`", , NEED(crm_parse_interval_spec("PT20S") == 20000), );
	COMPUTES("`compare_version`", , NEED(compare_version("3.16.1", "3.0.14") > 0), );
	COMPUTES("`crm_md5sum`", , NEED(text = crm_md5sum(magic)), free(text));
	COMPUTES("`crm_generate_uuid`", , NEED(text = crm_generate_uuid()), free(text));
	COMPUTES("`crm_time_new`", , NEED(time = crm_time_new("2026-03-01 12:00:00Z")), crm_time_free(time));
	COMPUTES("`crm_time_as_string`", , NEED(text = crm_time_as_string(now, crm_time_log_date | crm_time_log_timeofday)),
		 free(text));
	crm_time_free(now);
	free_xml(small);
}

static void time_rules(void)
{
	xmlNode *owner = string2xml(
		"<primitive id='r'><meta_attributes id='m'><rule id='rule' score='0'>"
		"<expression id='e' attribute='site' operation='eq' value='a'/>"
		"<date_expression id='d' operation='gt' start='2020-01-01'/></rule>"
		"<nvpair id='a' name='priority' value='1'/><nvpair id='b' name='target-role' value='Started'/>"
		"</meta_attributes></primitive>");
	xmlNode *rule = first_named_child(first_named_child(owner, "meta_attributes"), "rule");
	GHashTable *node = g_hash_table_new(g_str_hash, g_str_equal);
	GHashTable *values = g_hash_table_new_full(g_str_hash, g_str_equal, free, free);
	crm_time_t *now = crm_time_new("2026-03-01 12:00:00Z");

	g_hash_table_insert(node, "site", "a");
	COMPUTES("`pe_test_rule`", , NEED(pe_test_rule(rule, node, RSC_ROLE_UNKNOWN, now, NULL, NULL)), );
	COMPUTES("`pe_unpack_nvpairs`", , pe_unpack_nvpairs(owner, owner, "meta_attributes", node, values, NULL, FALSE, now, NULL),
		 NEED(g_hash_table_size(values) == 2); g_hash_table_remove_all(values));
	g_hash_table_destroy(values);
	g_hash_table_destroy(node);
	crm_time_free(now);
	free_xml(owner);
}

static svc_action_t *monitor(void)
{
	const char *arguments[] = { "monitor", NULL };
	svc_action_t *action = services_action_create_generic("/usr/lib/ocf/resource.d/bench/Agent", arguments);

	action->timeout = 20000;
	return action;
}

static void time_agents(void)
{
	svc_action_t *action;
	GList *names;

	COMPUTES("`resources_agent_exists`", , NEED(resources_agent_exists("ocf", "bench", "Agent")), );
	COMPUTES("`resources_list_agents`", , NEED(names = resources_list_agents("ocf", "bench")), g_list_free_full(names, free));
	WAITS("`services_action_sync`", action = monitor(), NEED(services_action_sync(action) && action->rc == 0),
	      services_action_free(action));
}

int main(int argc, char **argv)
{
	NEED(argc == 2 || argc == 4);
	seconds_per_call = atof(argv[1]);
	crm_log_cli_init("bench");
	/* an agent would search it for its own libraries */
	unsetenv("LD_LIBRARY_PATH");
	if (argc == 2) {
		time_values();
		time_rules();
		time_agents();
		return 0;
	}

	NEED(cib = filename2xml(argv[2]));
	input_size = atol(argv[3]);
	snprintf(last_id, sizeof last_id, "rsc%ld", input_size - 1);
	snprintf(last_xpath, sizeof last_xpath, "//primitive[@id='%s']", last_id);
	time_text(argv[2]);
	time_trees();
	time_changes();
	time_schemas();
	time_status();
	time_file();
	return 0;
}
