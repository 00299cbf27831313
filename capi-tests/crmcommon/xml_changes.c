/* Tracked changes, patchsets and access rules. */
/* T_STORED */
#include "xml.h"

#define ROOT(set) "<cib crm_feature_set='" set "' admin_epoch='0' epoch='1' num_updates='2'>"
#define CIB(set, resources, status) \
	ROOT(set) "<configuration><resources>" resources "</resources></configuration><status>" status "</status></cib>"
#define A "<p id='a' x='1' y='2'><q id='q'/></p>"
#define B "<p id='b'/>"
#define C "<p id='c'/>"
#define NEW(resources, status) CIB("3.16.1", resources, status)
#define OLD(resources, status) CIB("3.0.7", resources, status)
#define PATCH(changes) "<diff format='2'><version><source admin_epoch='0' epoch='1' num_updates='2'/><target num_updates='3'/></version>" changes "</diff>"
#define RESOURCES "/cib/configuration/resources"

static const char START[] = NEW(A "<!--c-->" B C, "");

/* Prints the patchset of a tree's changes, and what it makes of the tree before them. */
static void report(xmlNode *old, xmlNode *new, bool raises_version)
{
	bool configuration = false;
	int after[3] = { -5, -5, -5 }, before[3] = { -5, -5, -5 };
	xmlNode *patch;

	NUMBER(xml_tracking_changes(new));
	NUMBER(xml_document_dirty(new));
	TREE(patch = xml_create_patchset(0, old, new, &configuration, raises_version));
	NUMBER(configuration);
	xml_accept_changes(new);
	NUMBER(xml_tracking_changes(new) || xml_document_dirty(new));
	if (patch != NULL) {
		patchset_process_digest(patch, old, new, false);
		TEXT(crm_element_value(patch, "digest"));
		patchset_process_digest(patch, old, new, true);
		TEXT(crm_element_value(patch, "digest"));
		NUMBER(xml_patch_versions(patch, after, before));
		printf("%d.%d.%d to %d.%d.%d\n", before[0], before[1], before[2], after[0], after[1], after[2]);
#ifndef PACEMAKER_3
		xml_log_patchset(LOG_STDOUT, "caller", patch);
		xml_log_patchset(LOG_NEVER, "caller", patch);
#endif
		NUMBER(xml_apply_patchset(old, patch, raises_version));
		TREE(old);
		NUMBER(xml_apply_patchset(old, patch, true));
	}
	free_xml(patch);
	free_xml(old);
	free_xml(new);
}

static void comparisons(void)
{
	const char *results[] = { START, NEW(A "<!--c-->" B C, "<s id='s'><t k='&lt;ü'/></s>"), NEW(A "<!--c-->" C, ""), NEW(A B C, ""),
		NEW(C "<!--c-->" B A, ""), NEW("<n id='n'/>" A "<!--c-->" B "<!--d-->" C, ""),
		NEW("<p id='a' x='3' z='4'/><!--c-->" B C, ""), NEW("<p id='a' y='2' x='1'><q id='q'/></p><!--c-->" B C, "") };

	EACH(index, results) {
		for (int significant = 0; significant < 2; significant++) {
			xmlNode *old = tree(START), *new = tree(results[index]), *compared = tree(START);

			printf("\ncomparison %zu, %d\n", index, significant);
			xml_track_changes(new, NULL, NULL, false);
			(significant ? xml_calculate_significant_changes : xml_calculate_changes)(compared, new);
			free_xml(compared);
#ifndef PACEMAKER_3
			xml_log_changes(LOG_STDOUT, "caller", new);
#endif
			report(old, new, significant);
		}
	}
}

/* Makes one of several changes. Returns false if there is none with this number. */
static bool change(xmlNode *cib, int number)
{
	xmlNode *a = at(cib, "//p[@id='a']");

	switch (number) {
	case 0: crm_xml_add(a, "x", "1"); break;
	case 1: crm_xml_add(a, "x", "changed"); crm_xml_add(a, "z", "added"); break;
	case 2: free_xml(a); break;
	case 3: free_xml(a->next); break;
	case 4: crm_create_nvpair_xml(at(cib, "//status"), "i", "n", "v"); break;
	case 5: crm_xml_add(a, "z", "1"); free_xml(a->children); crm_create_nvpair_xml(a->parent, "i", "n", "v"); break;
#ifndef PACEMAKER_3
	case 6: xml_remove_prop(a, "y"); break;
	case 7: crm_xml_add(create_xml_node(a, "q"), "id-ref", "1"); crm_xml_add(create_xml_node(a, "q"), "id-ref", "2"); break;
	case 8: {
		xmlNode *update = tree("<p id='a' x='1' y='3'><q id='q'/></p>");

		replace_xml_child(NULL, cib, update, FALSE);
		free_xml(update);
		break;
	}
#endif
	default: return false;
	}
	return true;
}

static void tracking(void)
{
	xmlNode *old = tree(START), *new = tree(START);

	NUMBER(xml_document_dirty(new));
	NUMBER(xml_tracking_changes(NULL) || xml_document_dirty(NULL));
	xml_accept_changes(NULL);
	xml_track_changes(new, NULL, NULL, false);
	for (int number = 0; change(new, number); number++) {
		printf("\nchange %d\n", number);
#ifndef PACEMAKER_3
		xml_log_changes(LOG_STDOUT, "caller", new);
#endif
		report(old, new, true);
		old = tree(START);
		new = tree(START);
		xml_track_changes(new, NULL, NULL, false);
	}
	change(new, 1);
	TREE(xml_create_patchset(3, old, new, NULL, false));
	free_xml(old);
	free_xml(new);
}

/* Appends some of five elements in random order, with random attributes and content. */
static void append_random(GString *text, GRand *random, int levels)
{
	int first = g_rand_int_range(random, 0, 5), step = g_rand_int_range(random, 1, 5);

	for (int index = 0; index < 5 && levels > 0; index++) {
		if (g_rand_int_range(random, 0, 3) == 0)
			continue;
		g_string_append_printf(text, "<e id='%d'", (first + index * step) % 5);
		if (g_rand_boolean(random))
			g_string_append_printf(text, " v='%d'", g_rand_int_range(random, 0, 2));
		g_string_append(text, " w='1'>");
		append_random(text, random, levels - 1);
		g_string_append(text, "</e>");
	}
}

static xmlNode *random_cib(GRand *random)
{
	GString *text = g_string_new(ROOT("3.16.1"));
	xmlNode *cib;

	append_random(text, random, 2);
	cib = tree(g_string_append(text, "</cib>")->str);
	g_string_free(text, TRUE);
	return cib;
}

/* Patches random CIBs into others. Every second patchset has tracked changes instead of calculated ones. */
static void random_changes(void)
{
	GRand *random = g_rand_new_with_seed(1);
	int applied = 0;

	for (int round = 0; round < 100; round++) {
		xmlNode *old = random_cib(random), *new = round % 2 ? copy_xml(old) : random_cib(random), *compared = copy_xml(old), *patch;

		xml_track_changes(new, NULL, NULL, false);
		for (int count = 0; count < 8 && round % 2; count++) {
			xmlXPathObjectPtr all = xpath_search(new, "//*");
			xmlNode *node = getXpathResult(all, g_rand_int_range(random, 0, numXpathResults(all)));
			char id[] = { 'a' + count, 0 };

			freeXpathObject(all);
			if (count % 3 == 0)
				crm_xml_add(node, count % 2 ? "v" : id, id);
			else if (count % 3 == 1)
				crm_create_nvpair_xml(node, id, "n", "v");
			else if (node != new)
				free_xml(node);
		}
		if (round % 2 == 0)
			xml_calculate_changes(compared, new);
		patch = xml_create_patchset(2, old, new, NULL, true);
		xml_accept_changes(new);
		patchset_process_digest(patch, old, new, true);
		applied += xml_apply_patchset(old, patch, true) == 0;
		TREE(old);
		free_xml(patch);
		free_xml(compared);
		free_xml(old);
		free_xml(new);
	}
	NUMBER(applied);
	g_rand_free(random);
}

static void patchsets(void)
{
	const char *patches[] = { PATCH(""), PATCH("<change operation='delete' path='" RESOURCES "/p[@id=&apos;none&apos;]'/>"),
		PATCH("<change operation='delete' path='" RESOURCES "/p'/><change operation='delete' path='" RESOURCES "/p'/>"),
		PATCH("<change operation='modify' path='/cib/none'><change-result><none/></change-result></change>"),
		PATCH("<change operation='modify' path='/cib/status'/>"), PATCH("<change operation='burn' path='/cib'/>"),
		PATCH("<change operation='create' path='" RESOURCES "' position='99'><n/></change>"),
		PATCH("<change operation='move' path='" RESOURCES "/p[@id=&apos;c&apos;]' position='0'/>"),
		"<diff format='2' digest='wrong'/>", "<diff format='3'/>",
		"<diff format='2'><version><source epoch='2'/></version></diff>", "<diff format='2'><version><source epoch='0'/></version></diff>" };

	EACH(index, patches) {
		xmlNode *cib = tree(START), *patch = tree(patches[index]), *kept = at(cib, "//p[@id='c']");
		int after[3] = { -5, -5, -5 }, before[3] = { -5, -5, -5 };

		printf("patchset %zu: %d", index, xml_apply_patchset(cib, patch, true));
		printf(", %d", xml_patch_versions(patch, after, before));
		printf(", %d.%d.%d to %d.%d.%d\n", before[0], before[1], before[2], after[0], after[1], after[2]);
		NUMBER(kept == at(cib, "//p[@id='c']"));
		TREE(cib);
		free_xml(patch);
		free_xml(cib);
	}
}

#ifndef PACEMAKER_3
static void format_1(void)
{
	const char *results[] = { OLD(A B, ""), OLD(A, ""), OLD(A B C, "<s id='s' k='1'/>"), OLD("<p id='a' x='3' y='2'><q id='q'/></p>" B, "") };

	EACH(index, results) {
		xmlNode *old = tree(OLD(A B, "")), *new = tree(results[index]), *parent = tree("<parent/>"), *diff, *result = NULL;
		gboolean changed = FALSE;

		printf("\nformat 1, %zu\n", index);
		TREE(diff = diff_xml_object(old, new, TRUE));
		free_xml(diff);
		TREE(diff = diff_xml_object(old, new, FALSE));
		if (diff != NULL) {
			xml_log_patchset(LOG_STDOUT, NULL, diff);
			NUMBER(apply_xml_diff(old, diff, &result));
			TREE(result);
			free_xml(result);
			crm_xml_add(diff, "digest", "wrong");
			NUMBER(apply_xml_diff(old, diff, &result));
			free_xml(result);
			purge_diff_markers(diff);
			TREE(diff);
			free_xml(diff);
		}
		TREE(subtract_xml_object(parent, new, old, FALSE, &changed, "mark"));
		NUMBER(changed);
		TREE(subtract_xml_object(parent, new->last, NULL, TRUE, NULL, NULL));
		TREE(subtract_xml_object(parent, NULL, old, TRUE, NULL, NULL));
		TREE(result = subtract_xml_object(NULL, old, new, TRUE, NULL, NULL));
		free_xml(result);
		free_xml(parent);
		xml_calculate_changes(old, new);
		report(old, new, true);
	}
}
#endif

static void access_rules(void)
{
	const char *text = ROOT("3.16.1") "<configuration><resources>" A "<!--c-->" B "</resources><acls>"
		"<acl_role id='read'><acl_permission id='1' kind='read' xpath='/cib'/><acl_permission id='2' kind='deny' object-type='acls'/></acl_role>"
		"<acl_role id='write'><acl_permission id='3' kind='write' reference='a'/></acl_role>"
		"<acl_target id='reader'><role id='read'/></acl_target><acl_target id='writer'><role id='write'/></acl_target>"
		"</acls></configuration><status/></cib>";
	const char *users[] = { "reader", "writer", "stranger", "root", "hacluster", "", NULL };

	EACH(index, users) {
		xmlNode *cib = tree(text), *readable = cib;

		printf("\nuser %s: %d", or_null(users[index]), pcmk_acl_required(users[index]));
		printf(", %d\n", xml_acl_filtered_copy(users[index], cib, cib, &readable));
		TREE(readable);
		free_xml(readable);
		for (int number = 0; number < 6; number++) {
			xmlNode *new = tree(text), *compared = tree(text), *old = tree(text);

			change(compared, number);
			xml_track_changes(compared, users[index], cib, true);
			xml_calculate_changes(old, compared);
			xml_acl_disable(compared);
			xml_track_changes(new, users[index], NULL, true);
			change(new, number);
			printf("change %d: enabled %d", number, xml_acl_enabled(new));
			xml_acl_disable(new);
			printf(" and %d, denied %d and %d\n", xml_acl_enabled(new), xml_acl_denied(new), xml_acl_denied(compared));
			free_xml(new);
			free_xml(compared);
			free_xml(old);
		}
		free_xml(cib);
	}
	NUMBER(xml_acl_enabled(NULL) || xml_acl_denied(NULL));
}

int main(void)
{
	crm_xml_init();
	comparisons();
	tracking();
	random_changes();
	patchsets();
#ifndef PACEMAKER_3
	format_1();
#endif
	access_rules();
	crm_xml_cleanup();
	return 0;
}
