/*
 * Times the XML calls that calls_local.c leaves out, and tracking with many changes. It accepts any CIB; RESOURCES only labels the
 * results. Without a CIB, times the calls for small elements.
 *
 *   calls_xml SECONDS [CIB_FILE RESOURCES]
 */
#include <crm/cib.h>
#include <crm/common/acl.h>
#include <crm/common/xml.h>

#include "calls.h"

#define RULES                                                                                                      \
	"<acls><acl_role id='operator'><acl_permission id='all' kind='read' xpath='/cib'/>"                        \
	"<acl_permission id='resources' kind='write' object-type='resources'/>"                                    \
	"<acl_permission id='secrets' kind='deny' xpath=\"//nvpair[@name='passwd']\"/></acl_role>"                 \
	"<acl_target id='user'><role id='operator'/></acl_target></acls>"

static xmlNode *cib, *rules;

static xmlNode *tracked_copy(const char *user)
{
	xmlNode *copy = copy_xml(cib);

	xml_track_changes(copy, user, rules, user != NULL);
	return copy;
}

/* Changes a third of the resources, deletes a third, and adds as many. Returns the tree. */
static xmlNode *change_many(xmlNode *tree)
{
	xmlNode *resources = first_named_child(first_named_child(tree, "configuration"), "resources"), *next;
	int count = 0;

	for (xmlNode *resource = resources->children; resource != NULL; resource = next, count++) {
		next = resource->next;
		if (resource->type != XML_ELEMENT_NODE)
			continue;
		if (count % 3 == 0)
			crm_xml_add(resource, "description", "changed");
		else if (count % 3 == 1)
			free_xml(resource);
	}
	for (int index = 0; index <= count / 3; index++) {
		xmlNode *added = create_xml_node(resources, "primitive");

		crm_xml_set_id(added, "added-%d", index);
		crm_xml_add(added, "type", "Dummy");
	}
	return tree;
}

static void time_many_changes(void)
{
	xmlNode *tree = change_many(tracked_copy(NULL)), *patchset = xml_create_patchset(2, cib, tree, NULL, true), *made, *old;
	int after[3] = { 0 }, before[3] = { 0 };

	free_xml(tree);
	COMPUTES("many tracked changes", tree = tracked_copy(NULL), change_many(tree), free_xml(tree));
	COMPUTES("many changes with ACLs", tree = tracked_copy("user"), change_many(tree), free_xml(tree));
	COMPUTES("`xml_track_changes` with ACLs", tree = copy_xml(cib), xml_track_changes(tree, "user", rules, true), free_xml(tree));
	COMPUTES("`xml_acl_disable`", tree = change_many(tracked_copy("user")), xml_acl_disable(tree), free_xml(tree));
	COMPUTES("`xml_acl_filtered_copy`", , NEED(xml_acl_filtered_copy("user", rules, cib, &made) && made), free_xml(made));
	COMPUTES("`xml_create_patchset` with many changes", tree = change_many(tracked_copy(NULL)),
		 NEED(made = xml_create_patchset(2, cib, tree, NULL, true)), free_xml(made); free_xml(tree));
	COMPUTES("`xml_calculate_changes` with many changes", old = copy_xml(cib); tree = change_many(copy_xml(cib)),
		 xml_calculate_changes(old, tree), free_xml(old); free_xml(tree));
	COMPUTES("`xml_apply_patchset` with many changes", tree = copy_xml(cib), NEED(xml_apply_patchset(tree, patchset, false) == 0),
		 free_xml(tree));
	COMPUTES("`xml_patch_versions`", , xml_patch_versions(patchset, after, before), );
	COMPUTES("`xml_log_patchset` below the log's level", , xml_log_patchset(LOG_TRACE, "bench", patchset), );

	tree = change_many(copy_xml(cib));
	COMPUTES("`diff_xml_object`", , NEED(made = diff_xml_object(cib, tree, FALSE)), free_xml(made));
	free_xml(tree);
	free_xml(patchset);
}

static void time_trees(void)
{
	xmlNode *holder = create_xml_node(NULL, "holder"), *tree;
	xmlXPathObject *found;
	char *text;

	COMPUTES("`add_node_copy`", , NEED(tree = add_node_copy(holder, cib)), free_xml(tree));
	COMPUTES("`can_prune_leaf`", tree = copy_xml(cib), can_prune_leaf(tree), free_xml(tree));
	COMPUTES("`purge_diff_markers`", , purge_diff_markers(cib), );
	COMPUTES("`dump_xml_formatted_with_text`", , NEED(text = dump_xml_formatted_with_text(cib)), free(text));
	COMPUTES("`dedupXpathResults`", found = xpath_search(cib, "//resources//*"), dedupXpathResults(found), freeXpathObject(found));
	COMPUTES("`calculate_operation_digest` of a tree", , NEED(text = calculate_operation_digest(cib, NULL)), free(text));

	tree = copy_xml(cib);
	COMPUTES("`update_xml_child` with a whole CIB", , NEED(update_xml_child(tree, cib)), );
	free_xml(tree);
	free_xml(holder);
}

static void time_elements(void)
{
	xmlNode *small = string2xml("<op id='a' name='monitor' interval='10000' timeout='20000'><first/><attributes a='1' b='2'/>"
				    "<set id='s'/><set id-ref='s'/></op>");
	xmlNode *target = create_xml_node(NULL, "target"), *made;
	GHashTable *table;
	GSList *pairs;
	char *text;
	int number;

	COMPUTES("`crm_element_value_int`", , NEED(crm_element_value_int(small, "timeout", &number) == 0), );
	COMPUTES("`crm_element_value_copy`", , NEED(text = crm_element_value_copy(small, "name")), free(text));
	COMPUTES("`crm_xml_add_int`", , NEED(crm_xml_add_int(small, "interval", cpu_samples.count)), );
	COMPUTES("`crm_xml_set_id`", , crm_xml_set_id(small, "op-%d", cpu_samples.count), );
	COMPUTES("`xml_remove_prop`", crm_xml_add(small, "role", "Started"), xml_remove_prop(small, "role"), );
	COMPUTES("`copy_in_properties`", , copy_in_properties(target, small), );
	COMPUTES("`first_named_child`", , NEED(first_named_child(small, "set")), );
	COMPUTES("`crm_next_same_xml`", , NEED(crm_next_same_xml(small->last->prev)), );
	COMPUTES("`expand_idref`", , NEED(expand_idref(small->last, small)), );
	COMPUTES("`crm_create_nvpair_xml`", , NEED(made = crm_create_nvpair_xml(small, NULL, "name", "value")), free_xml(made));
	COMPUTES("`xml2list`", , NEED(table = xml2list(small)), g_hash_table_destroy(table));
	COMPUTES("`pcmk_xml_attrs2nvpairs`", , NEED(pairs = pcmk_xml_attrs2nvpairs(small)), pcmk_free_nvpairs(pairs));
	COMPUTES("`pcmk_cib_xpath_for`", , NEED(pcmk_cib_xpath_for("constraints")), );
	COMPUTES("`get_schema_version`", , NEED(get_schema_version("pacemaker-3.0") >= 0), );
	COMPUTES("`xml_latest_schema`", , NEED(xml_latest_schema()), );
	free_xml(target);
	free_xml(small);
}

int main(int argc, char **argv)
{
	NEED(argc == 2 || argc == 4);
	seconds_per_call = atof(argv[1]);
	crm_log_cli_init("bench");
	if (argc == 2) {
		time_elements();
		return 0;
	}

	NEED(cib = filename2xml(argv[2]));
	NEED(rules = string2xml(RULES));
	input_size = atol(argv[3]);
	time_many_changes();
	time_trees();
	return 0;
}
