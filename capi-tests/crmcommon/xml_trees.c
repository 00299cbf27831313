/* The functions for trees, text and files that only pacemaker 2.1 has, and save_xml_to_file(). Works in the folder argv[1]. */
/* T_STORED /run */
#include "xml.h"

static void print_file(const char *name)
{
	char *content = NULL;

	g_file_get_contents(name, &content, NULL, NULL);
	printf("%s: %s\n", name, or_null(content));
	g_free(content);
}

#ifndef PACEMAKER_3
static const char TREE_TEXT[] = "<r id='r'>text<!--c--><a id='1' v='X' n='5'><a id='2' v='x'/></a><b/><a id='3'><ref id-ref='p'/></a></r>";

static void creation(void)
{
	xmlNode *root = create_xml_node(NULL, "root"), *loose = xmlNewNode(NULL, (pcmkXmlStr) "loose"), *master = tree("<master/>");

	TREE(create_xml_node(root, ""));
	TREE(create_xml_node(root, NULL));
	NUMBER(xml_has_children(root));
	NUMBER(xml_has_children(NULL));
	TREE(pcmk_create_xml_text_node(root, "text", "a &lt; b"));
	TREE(pcmk_create_xml_text_node(root, "empty", NULL));
	TREE(pcmk_create_html_node(root, "p", "i", "c", "words"));
	TREE(pcmk_create_html_node(root, "p", NULL, NULL, NULL));
	TREE(add_node_copy(root, master));
	TREE(add_node_copy(root, NULL));
	TEXT(crm_map_element_name(master));
	NUMBER(add_message_xml(root, "field", master));
	NUMBER(add_message_xml(root, "nothing", NULL));
	NUMBER(add_node_nocopy(root, "ignored", master));
	TREE(get_message_xml(root, "field"));
	TREE(get_message_xml(root, "nothing"));
	TREE(get_message_xml(root, "text"));
	TREE(get_message_xml(NULL, "field"));
	NUMBER(xml_has_children(root));
	NUMBER(getDocPtr(root->last) == root->doc);
	NUMBER(xmlDocGetRootElement(getDocPtr(loose)) == loose);
	NUMBER(getDocPtr(NULL) == NULL);
	TREE(root);
	crm_destroy_xml(root);
	free_xml(loose);
}

static void children(void)
{
	const char *names[] = { NULL, "a", "A", "b", "comment", "text", "none" };
	const char *wanted[][3] = { { "A", NULL, NULL }, { NULL, "v", "x" }, { "a", "id", "3" }, { "none", NULL, NULL }, { NULL, NULL, NULL } };
	xmlNode *root = tree(TREE_TEXT);

	EACH(index, names) {
		TEXT(names[index]);
		OWNED(xml_get_path(first_named_child(root, names[index])));
		OWNED(xml_get_path(find_xml_node(root, names[index], TRUE)));
		OWNED(xml_get_path(find_entity(root, names[index], NULL)));
		OWNED(xml_get_path(find_entity(root, names[index], "3")));
	}
	for (xmlNode *node = first_named_child(root, "a"); node != NULL; node = crm_next_same_xml(node))
		OWNED(xml_get_path(node->children));
	OWNED(xml_get_path((xmlNode *)root->doc));
	TREE(first_named_child(NULL, "a"));
	TREE(find_xml_node(NULL, "a", TRUE));
	TREE(crm_next_same_xml(NULL));
	EACH(index, wanted) {
		for (int inside = 0; inside < 2; inside++) {
			xmlNode *copies = NULL;

			NUMBER(find_xml_children(&copies, root, wanted[index][0], wanted[index][1], wanted[index][2], inside));
			TREE(copies);
			free_xml(copies);
		}
	}
	free_xml(root);
}

static void edits(void)
{
	const char *updates[] = { "<a id='1' n='n++' w='w++'><a id='2' new='1'/><!--d--><c/></a>", "<a id='2' v='X'/>", "<a v='x'/>",
		"<A id='3'/>", "<a id='3'><ref id-ref='p' k='1'/><ref id-ref='q'/></a>", "<b k='1'/>", "<r id='r' k='1'><!--C--></r>", "<none/>" };
	const char *values[] = { "n++", "n+=7", "n+=-9", "n+=INFINITY", "n+", "m++", "n++x", "" };
	const char *prunable[] = { "<a id='1'><b id='2'><c/></b><!--c--></a>", "<a><b x='1'><c/></b><role id='r'><d/></role><e>text</e></a>" };
	xmlNode *node, *other;

	EACH(index, updates) {
		for (int mode = 0; mode < 3; mode++) {
			node = tree(TREE_TEXT);
			other = tree(updates[index]);
			NUMBER(mode == 0 ? update_xml_child(node, other) : replace_xml_child(NULL, node, other, mode == 2));
			/* until then, the reference keeps the attributes that a replacement lacks */
			xml_accept_changes(node);
			TREE(node);
			free_xml(node);
			free_xml(other);
		}
	}
	node = tree(TREE_TEXT);
	other = tree("<b/>");
	NUMBER(replace_xml_child(node, at(node, "//b"), other, TRUE));
	NUMBER(replace_xml_child(NULL, node, NULL, TRUE));
	NUMBER(update_xml_child(NULL, other));
	free_xml(node);
	EACH(index, values) {
		crm_xml_add(other, "n", "5");
		expand_plus_plus(other, "n", values[index]);
		TREE(other);
	}
	node = tree("<a n='n+=2' m='m++'><b k='k+=4' l='k++'/></a>");
	copy_in_properties(other, node);
	copy_in_properties(other, NULL);
	fix_plus_plus_recursive(node);
	TREE(other);
	TREE(node);
	free_xml(node);
	free_xml(other);
	EACH(index, prunable) {
		node = tree(prunable[index]);
		NUMBER(can_prune_leaf(node));
		TREE(node);
		free_xml(node);
	}
}

static void texts(void)
{
	const char *inputs[] = { TREE_TEXT, "<?xml version='1.0'?>\n<a x='&lt;&gt;&amp;&quot;&apos;&#9;&#10;&#13;&#127;ü'>\n <b> </b><![CDATA[<]]></a>",
		"<a><b></a>", "<a/><b/>", "no xml", "", NULL };

	EACH(index, inputs) {
		xmlNode *node = string2xml(inputs[index]);

		TREE(node);
		OWNED(dump_xml_unformatted(node));
		OWNED(dump_xml_formatted(node));
		OWNED(dump_xml_formatted_with_text(node));
		OWNED(crm_xml_escape(inputs[index]));
		free_xml(node);
	}
}

static void files(xmlNode *node)
{
	const char *names[] = { "plain.xml", "packed.bz2", "descriptor.xml", "text.xml", "missing.xml", "-" };
	int descriptor = open("descriptor.xml", O_WRONLY | O_CREAT | O_TRUNC, 0600);
	xmlNode *read;

	NUMBER(write_xml_file(node, "plain.xml", FALSE));
	NUMBER(write_xml_file(node, "packed.bz2", TRUE));
	NUMBER(write_xml_file(node, "missing/a.xml", FALSE));
	NUMBER(write_xml_file(node, NULL, FALSE));
	NUMBER(write_xml_file(NULL, "plain.xml", FALSE));
	NUMBER(write_xml_fd(node, "name", descriptor, FALSE));
	NUMBER(write_xml_fd(node, "name", descriptor, FALSE));
	NUMBER(write_xml_fd(node, "name", 0, FALSE));
	print_file("descriptor.xml");
	g_file_set_contents("text.xml", TREE_TEXT, -1, NULL);
	if (freopen("text.xml", "r", stdin) == NULL)
		abort();
	EACH(index, names) {
		TREE(read = filename2xml(names[index]));
		free_xml(read);
	}
	rewind(stdin);
	ungetc(getc(stdin), stdin);
	TREE(read = stdin2xml());
	free_xml(read);
	TREE(stdin2xml());
}
#endif

int main(int count, char **arguments)
{
	xmlNode *node;

	if (count != 2 || chdir(arguments[1]) != 0)
		return 2;
	crm_xml_init();
	node = tree("<a x='&apos;&#10;'>text<!--c--><b/></a>");
	unlink("saved.xml");
	save_xml_to_file(node, "a tree", "saved.xml");
	print_file("saved.xml");
#ifndef PACEMAKER_3
	creation();
	children();
	edits();
	texts();
	files(node);
#endif
	free_xml(node);
	crm_xml_cleanup();
	return 0;
}
