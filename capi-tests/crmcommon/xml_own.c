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
	xmlNode *old, *new, *patch, *first;
	char *text;

	/* A tree that was never tracked is compared with the source. No call of crm_xml_init() is needed. */
	assert_patch_works(tree(CIB("<a id='1'/>")), tree(CIB("<a id='2'/>")));

	/* Tracking sees what libxml2's own functions do: a move, a new order of attributes, a new name and a new comment. */
	old = tree(CIB("<a id='1' x='1' y='2'/><b id='2'/><c id='3'/>"));
	new = copy_xml(old);
	xml_track_changes(new, NULL, NULL, false);
	first = new->children;
	xmlUnsetProp(first, (pcmkXmlStr) "x");
	xmlSetProp(first, (pcmkXmlStr) "x", (pcmkXmlStr) "1");
	xmlAddPrevSibling(new->last, xmlNewDocComment(new->doc, (pcmkXmlStr) "c"));
	xmlAddNextSibling(new->last, first->next);
	xmlNodeSetName(new->last, (pcmkXmlStr) "d");
	assert_patch_works(old, new);

	/* A forbidden change is made, but never becomes a patchset. libxml2 may free a tracked document. */
	old = tree(CIB("<a id='1'/>"));
	new = copy_xml(old);
	xml_track_changes(new, "stranger", NULL, true);
	assert(crm_xml_add(new->children, "x", "1") != NULL && xml_acl_denied(new));
	assert(xml_create_patchset(2, old, new, NULL, true) == NULL);
	xmlFreeDoc(new->doc);

	/* A patchset that fails changes nothing. */
	patch = tree("<diff format='2'><change operation='delete' path='/cib/a'/><change operation='move' path='/cib/none'/></diff>");
	assert(xml_apply_patchset(old, patch, false) != 0 && old->children != NULL);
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
