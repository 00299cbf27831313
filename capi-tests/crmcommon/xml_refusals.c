/* What tracking records of each call, and what is left of a change that access rules forbid. */
/* T_STORED */
#include "xml.h"

#define RULES \
	"<acls><acl_role id='all'><acl_permission id='1' kind='write' xpath='/cib'/><acl_permission id='2' kind='deny' reference='b'/></acl_role>" \
	"<acl_role id='some'><acl_permission id='3' kind='read' xpath='/cib'/><acl_permission id='4' kind='write' reference='a'/>" \
	"<acl_permission id='5' kind='write' xpath=\"//nvpair[@name='allowed']\"/></acl_role>" \
	"<acl_target id='most'><role id='all'/></acl_target><acl_target id='few'><role id='some'/></acl_target></acls>"
#define CIB(resources) \
	"<cib crm_feature_set='3.16.1' admin_epoch='0' epoch='1' num_updates='2'><configuration><resources>" resources \
	"</resources></configuration><status/></cib>"
#define A "<p id='a' x='1' y='2' z='3'><q id='qa'/></p>"
#define B "<p id='b' x='1'><q id='qb'/></p>"
#define C "<p id='c' x='1'/>"
#define RESOURCES "/cib/configuration/resources"

static const char START[] = CIB(A B C);
/* Null stands for tracking without rules. */
static const char *const USERS[] = { NULL, "most", "few", "stranger" };

static xmlNode *tracked(const char *text, const char *user)
{
	xmlNode *cib = tree(text), *rules = tree(RULES);

	xml_track_changes(cib, user, rules, user != NULL);
	free_xml(rules);
	return cib;
}

/* Prints a tree after its changes, optionally with their patchset, and frees it. */
static void report(xmlNode *cib, bool shows_patchset)
{
	xmlNode *old = tree(START), *patch;

	NUMBER(xml_acl_denied(cib));
	patch = xml_create_patchset(2, old, cib, NULL, false);
	if (shows_patchset)
		TREE(patch);
	printf("at the end: denied %d, checked %d\n", xml_acl_denied(cib), xml_acl_enabled(cib));
	xml_accept_changes(cib);
	TREE(cib);
	free_xml(patch);
	free_xml(old);
	free_xml(cib);
}

static void apply(xmlNode *cib, const char *text)
{
	xmlNode *patch = tree(text);

	NUMBER(xml_apply_patchset(cib, patch, false));
	free_xml(patch);
}

/* Makes one of several changes. Returns false if there is none with this number. */
static bool change(xmlNode *cib, int number)
{
	xmlNode *a = at(cib, "//p[@id='a']"), *b = a->next, *c = b->next;

	switch (number) {
	case 0:
		TEXT(crm_xml_add(a, "x", "new"));
		TEXT(crm_xml_add(b, "x", "new"));
		TEXT(crm_xml_add_int(c, "n", 1));
		break;
	case 1:
		TEXT(crm_xml_add(b, "x", "1"));
		break;
	case 2:
		free_xml(a->children);
		free_xml(b->children);
		free_xml(c);
		break;
	case 3:
		crm_create_nvpair_xml(c, "n1", "allowed", "1");
		crm_create_nvpair_xml(c, "n2", "other", "2");
		crm_create_nvpair_xml(b, "n3", "other", "3");
		break;
	case 4:
		/* A new node that is deleted again leaves no deletion. */
		crm_xml_add(a, "x", "new");
		free_xml(crm_create_nvpair_xml(a, "n", "other", "1"));
		break;
	case 5:
		crm_xml_add(a, "x", "new");
		pcmk_free_xml_subtree(b);
		break;
	case 6:
		apply(cib, "<diff format='2'><change operation='delete' path=\"" RESOURCES "/p[@id='b']\"/>"
			   "<change operation='delete' path=\"" RESOURCES "/p[@id='a']/q[@id='qa']\"/></diff>");
		break;
#ifndef PACEMAKER_3
	case 7:
		xml_remove_prop(a, "z");
		crm_xml_add(a, "y", "new");
		xml_remove_prop(a, "x");
		crm_xml_add(a, "w", "new");
		xml_remove_prop(b, "x");
		break;
	case 8:
		/* Upstream tracks this function's value only if it stays the same. */
		if (xml_acl_enabled(cib))
			TEXT(crm_xml_replace(b, "x", "1"));
		TEXT(crm_xml_replace(a, "y", NULL));
		break;
	case 9: {
		xmlNode *update = tree("<resources><p id='a' y='y++'/><p id='c' x='2'/></resources>");

		NUMBER(update_xml_child(cib, update));
		free_xml(update);
		break;
	}
	case 10: {
		xmlNode *update = tree("<p id='c' x='2' y='3'/>");

		NUMBER(replace_xml_child(NULL, cib, update, FALSE));
		free_xml(update);
		break;
	}
	case 11: {
		xmlNode *source = tree("<p k='1' l='2'/>");

		copy_in_properties(b, source);
		copy_in_properties(a, source);
		free_xml(source);
		break;
	}
#endif
	default:
		return false;
	}
	return true;
}

static void changes(const char *user)
{
	xmlNode *cib = tracked(START, user);

	for (int number = 0; change(cib, number); number++) {
		printf("user %s, change %d\n", or_null(user), number);
		/* All that is left of a stranger's new elements is their name, which 2.1 does not count as a change. */
		report(cib, g_strcmp0(user, "stranger") != 0 || (number != 3 && number != 4));
		cib = tracked(START, user);
	}
	free_xml(cib);
}

static void comparisons(const char *user)
{
	const char *results[] = { CIB("<p id='a' x='2' y='2' z='3' w='4'><q id='qa'/></p><p id='b' x='2' w='4'><q id='qb'/></p>" C),
		CIB(A B "<p id='c'/>"), CIB(A B), CIB(B C), CIB(C A B),
		CIB(A B "<p id='c' x='1'><set id='s'><nvpair id='n1' name='allowed'/><nvpair id='n2' name='other'/></set></p>") };

	EACH(index, results) {
		xmlNode *old = tree(START), *new = tracked(results[index], user);

		printf("user %s, comparison %zu\n", or_null(user), index);
		xml_calculate_changes(old, new);
		free_xml(old);
		/* Upstream also lists the unchanged attributes of an element whose deletion it has refused. */
		report(new, !xml_acl_denied(new) || (index != 2 && index != 3));
	}
}

/* The rules of one round of tracking do not outlast it. */
static void another_user(void)
{
	xmlNode *cib = tracked(START, "most"), *rules = tree(RULES);

	crm_xml_add(at(cib, "//p[@id='c']"), "x", "first");
	xml_accept_changes(cib);
	xml_track_changes(cib, "few", rules, true);
	TEXT(crm_xml_add(at(cib, "//p[@id='a']"), "x", "second"));
	report(cib, true);
	free_xml(rules);
}

int main(void)
{
	crm_xml_init();
	EACH(index, USERS) {
		changes(USERS[index]);
		comparisons(USERS[index]);
	}
	another_user();
	crm_xml_cleanup();
	return 0;
}
