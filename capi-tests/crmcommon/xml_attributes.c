/* Attributes, lists and tables of pairs, copies and digests. */
/* T_STORED */
#include "xml.h"

static void numbers(void)
{
	const char *values[] = { NULL, "", "0", "42", "-7", "+3", " 8", "12abc", "abc", "-", "0x10", "1.9", "2147483647", "2147483648",
		"-2147483649", "4294967295", "4294967296", "9223372036854775807", "9223372036854775808", "-9223372036854775809" };

	EACH(index, values) {
		xmlNode *node = tree("<a good='5'/>");
		int small = 99;
		long long large = 99;
		guint ms = 99;
		time_t epoch = 99;
		struct timeval first = { 99, 99 }, second = { 99, 99 };
		int codes[6];

		crm_xml_add(node, "n", values[index]);
		codes[0] = crm_element_value_int(node, "n", &small);
		codes[1] = crm_element_value_ll(node, "n", &large);
		codes[2] = crm_element_value_ms(node, "n", &ms);
		codes[3] = crm_element_value_epoch(node, "n", &epoch);
		codes[4] = crm_element_value_timeval(node, "n", "good", &first);
		codes[5] = crm_element_value_timeval(node, "good", "n", &second);
		printf("'%s': int %d %d, ll %d %lld, ms %d %u, epoch %d %ld, timeval %d %ld.%ld, %d %ld.%ld\n", or_null(values[index]),
			codes[0], small, codes[1], large, codes[2], ms, codes[3], epoch, codes[4], first.tv_sec, first.tv_usec, codes[5],
			second.tv_sec, second.tv_usec);
		free_xml(node);
	}
}

static void attributes(void)
{
	xmlNode *node = tree("<a id='1' x='old'/>"), *other = tree("<b/>");
	struct timeval time = { 12, 34 };
	char id[] = "a:b#c d/\xfc";

	TEXT(crm_xml_add(node, "x", "new"));
	TEXT(crm_xml_add(node, "empty", ""));
	TEXT(crm_xml_add(node, "markup", "<&amp;\"ü\">"));
	TEXT(crm_xml_add(node, "x", NULL));
	TEXT(crm_xml_add(node, NULL, "v"));
	TEXT(crm_xml_add(NULL, "x", "v"));
	TEXT(crm_xml_add_int(node, "int", INT_MIN));
	TEXT(crm_xml_add_ll(node, "ll", LLONG_MIN));
	TEXT(crm_xml_add_ms(node, "ms", UINT_MAX));
	TEXT(crm_xml_add_timeval(node, "s", "us", &time));
	TEXT(crm_xml_add_timeval(node, "only", NULL, &time));
	TEXT(crm_xml_add_timeval(node, NULL, "never", &time));
	TEXT(crm_xml_add_timeval(node, "never", "never", NULL));
	TEXT(crm_element_value(node, "markup"));
	TEXT(crm_element_value(node, "X"));
	TEXT(crm_element_value(node, NULL));
	TEXT(crm_element_value(NULL, "x"));
	OWNED(crm_element_value_copy(node, "x"));
	OWNED(crm_element_value_copy(node, "none"));
	NUMBER(crm_element_value_int(node, "int", NULL));
	NUMBER(crm_element_value_timeval(node, "s", "us", NULL));
	NUMBER(crm_element_value_timeval(NULL, "s", "us", &time));
	TEXT(crm_copy_xml_element(node, other, "x"));
	TEXT(crm_element_name(other));
	crm_xml_set_id(other, "%s:%d#%.1f-%s-%s-%s-%s", "r", 7, 0.5, "a", "b", "c", "d");
	crm_xml_sanitize_id(id);
	NUMBER(strcmp(id, "a.b.c d/\xfc"));
#ifndef PACEMAKER_3
	TEXT(crm_xml_replace(node, "x", "again"));
	TEXT(crm_xml_replace(node, "added", "1"));
	TEXT(crm_xml_replace(node, "ms", NULL));
	TEXT(crm_xml_replace(node, "none", NULL));
	TEXT(crm_xml_replace(node, "", "1"));
	TEXT(crm_xml_add_boolean(node, "flag", TRUE));
	xml_remove_prop(node, "ll");
	xml_remove_prop(node, "none");
#endif
	TREE(node);
	TREE(other);
	free_xml(node);
	free_xml(other);
}

static void print_pairs(const GSList *list)
{
	for (; list != NULL; list = list->next)
		printf("%s=%s ", ((pcmk_nvpair_t *)list->data)->name, or_null(((pcmk_nvpair_t *)list->data)->value));
	puts("(pairs)");
}

static void lists(void)
{
	xmlNode *node = tree("<a z='1' B='2' m='3'/>"), *other = tree("<b m='old'/>");
	GSList *list = pcmk_xml_attrs2nvpairs(node);

	print_pairs(list);
	list = pcmk_prepend_nvpair(pcmk_prepend_nvpair(list, "m", "4"), "unset", NULL);
	list = pcmk_sort_nvpairs(list);
	print_pairs(list);
	pcmk_nvpairs2xml_attrs(list, other);
	TREE(other);
	pcmk_free_nvpairs(list);
	print_pairs(pcmk_sort_nvpairs(pcmk_xml_attrs2nvpairs(NULL)));
	pcmk_free_nvpairs(NULL);
	free_xml(node);
	free_xml(other);
}

static void tables(void)
{
	char *entries[][2] = { { "a", "1" }, { "a", "2" }, { "on-fail", "x" }, { "1st", "y" }, { "#uname", "z" }, { "unset", NULL } };
	GHFunc functions[] = { hash2field, hash2metafield, hash2nvpair, hash2smartfield };
	xmlNode *set = tree("<set id='1 ü×:#'/>"), *bare = tree("<set/>"), *alone;
	GHashTable *table;

	EACH(function, functions) {
		xmlNode *parent = tree("<op><!--c--><attributes/></op>");
		GList *keys;

		EACH(index, entries)
			functions[function](entries[index][0], entries[index][1], parent->last);
		TREE(parent);
		table = xml2list(parent);
		keys = g_list_sort(g_hash_table_get_keys(table), (GCompareFunc)strcmp);
		for (GList *key = keys; key != NULL; key = key->next)
			printf("%s -> %s\n", (char *)key->data, (char *)g_hash_table_lookup(table, key->data));
#ifdef PACEMAKER_3
		TEXT(crm_meta_value(table, "on-fail"));
		TEXT(crm_meta_value(table, NULL));
		TEXT(crm_meta_value(NULL, "a"));
		OWNED(crm_meta_name("a-b-c"));
#endif
		g_list_free(keys);
		g_hash_table_destroy(table);
		free_xml(parent);
	}
	table = xml2list(bare);
	NUMBER(g_hash_table_size(table));
	g_hash_table_destroy(table);
	TREE(crm_create_nvpair_xml(set, NULL, "n", "v"));
	TREE(crm_create_nvpair_xml(bare, NULL, "n", NULL));
	TREE(crm_create_nvpair_xml(bare, "i:#", NULL, "v"));
	TREE(crm_create_nvpair_xml(bare, NULL, NULL, "v"));
	TREE(alone = crm_create_nvpair_xml(NULL, "i", "n", "v"));
	free_xml(alone);
	free_xml(set);
	free_xml(bare);
}

static void copies_and_digests(void)
{
	const char *texts[] = { "<a/>", "<a z='1' update-user='u' b='&lt;&apos;&quot;&#9;&#10;'><!--c--><b y='ü' x=''>text<c q='1' p='2'/></b></a>" };
	const char *versions[] = { NULL, "3.0.4", "3.0.5", "3.16.1" };

	EACH(index, texts) {
		xmlNode *node = tree(texts[index]), *parent = tree("<parent/>"), *copy;

		TREE(copy = sorted_xml(node, NULL, TRUE));
		free_xml(copy);
		sorted_xml(node, parent, FALSE);
		TREE(copy = copy_xml(parent->children));
		NUMBER(copy->doc != parent->doc && copy->parent == (xmlNode *)copy->doc);
		free_xml(copy);
		pcmk_free_xml_subtree(parent->children);
		TREE(parent);
		OWNED(calculate_on_disk_digest(node));
		OWNED(calculate_operation_digest(node, NULL));
		EACH(version, versions) {
			for (int options = 0; options < 4; options++)
				OWNED(calculate_xml_versioned_digest(node, options & 1, options & 2, versions[version]));
		}
		free_xml(node);
		free_xml(parent);
	}
	TREE(sorted_xml(NULL, NULL, TRUE));
	free_xml(NULL);
}

int main(void)
{
	crm_xml_init();
	numbers();
	attributes();
	lists();
	tables();
	copies_and_digests();
	crm_xml_cleanup();
	return 0;
}
