/* Where Systole differs from pacemaker 2.1 on purpose. Ends with a failed assertion if it does not. */
#include <assert.h>

#include "xml.h"

#define CIB(content) "<cib crm_feature_set='3.16.1' admin_epoch='0' epoch='1' num_updates='0'>" content "</cib>"

/* Patches `old` into `new`, and frees both. */
static void assert_patch_works(xmlNode *old, xmlNode *new)
{
	xmlNode *patch = xml_create_patchset(2, old, new, NULL, true);

	assert(patch != NULL);
	patchset_process_digest(patch, old, new, true);
	assert(xml_apply_patchset(old, patch, true) == 0);
	free_xml(patch);
	free_xml(old);
	free_xml(new);
}

int main(void)
{
	xmlNode *old, *new, *patch, *update;
	char *text;

	/* A tree that was never tracked is compared with the source. No call of crm_xml_init() is needed. */
	assert_patch_works(tree(CIB("<a id='1'/>")), tree(CIB("<a id='2'/>")));

	/* A removed attribute is gone at once. A replacement does not hide the earlier changes of what it replaces. */
	old = tree(CIB("<a id='1' x='1' y='2'/><b id='2' x='1'/>"));
	new = copy_xml(old);
	xml_track_changes(new, NULL, NULL, false);
	xml_remove_prop(new->children, "x");
	assert(crm_element_value(new->children, "x") == NULL);
	crm_xml_add(new->last, "x", "2");
	update = tree("<b id='2' x='2' y='3'/>");
	assert(replace_xml_child(NULL, new, update, FALSE));
	free_xml(update);
	assert_patch_works(old, new);

	/* The rules of an earlier user do not count. libxml2 may free a tracked document. */
	old = tree(CIB("<a id='1'/><b id='2'/><acls><acl_target id='a'><write id='w' tag='a'/></acl_target>"
		       "<acl_target id='b'><write id='v' tag='b'/></acl_target></acls>"));
	new = copy_xml(old);
	xml_track_changes(new, "a", NULL, true);
	xml_track_changes(new, "b", NULL, true);
	assert(crm_xml_add(new->children->next, "x", "1") != NULL);
	assert(crm_xml_add(new->children, "x", "1") == NULL);
	xmlFreeDoc(new->doc);

	/* A user whose `deny` rule is invalid may change nothing. */
	new = tree(CIB("<acls><acl_target id='a'><write id='w' tag='cib'/><deny id='d' xpath='//['/></acl_target></acls>"));
	xml_track_changes(new, "a", NULL, true);
	assert(crm_xml_add(new, "x", "1") == NULL);
	free_xml(new);

	/* A patchset that fails changes nothing. */
	patch = tree("<diff format='2'><change operation='delete' path='/cib/a'/><change operation='move' path='/cib/none'/></diff>");
	assert(xml_apply_patchset(old, patch, false) != 0 && strcmp((const char *)old->children->name, "a") == 0);
	free_xml(patch);

	/* A value may be set to a part of itself. Markup after a character that is not ASCII still gives valid XML. */
	crm_xml_add(old, "x", "-ü\"<");
	assert(strcmp(crm_xml_add(old, "x", crm_element_value(old, "x") + 1), "ü\"<") == 0);
	text = dump_xml_unformatted(old);
	free_xml(old);
	old = tree(text);
	assert(old != NULL && old->children != NULL);
	free(text);
	free_xml(old);
	return 0;
}
