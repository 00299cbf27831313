/* What the programs for the XML functions share. They print trees themselves, because pacemaker 3.0 has no function for that. */
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <libxml/parser.h>

#include <crm/common/acl.h>
#include <crm/common/cib.h>
#include <crm/common/xml.h>
#ifdef PACEMAKER_3
#include <crm/common/xml_element.h>
#endif

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define EACH(index, array) for (size_t index = 0; index < COUNT(array); index++)

/* Prints an expression with its value. */
#define NUMBER(expression) printf("%s = %lld\n", #expression, (long long)(expression))
#define TEXT(expression) printf("%s = %s\n", #expression, or_null(expression))
#define OWNED(expression) print_owned(#expression, expression)
#define TREE(expression) print_tree(#expression, expression)

static inline const char *or_null(const char *text)
{
	return text != NULL ? text : "NULL";
}

static inline void print_owned(const char *label, char *text)
{
	printf("%s = %s\n", label, or_null(text));
	free(text);
}

/* Prints a node, and checks the links among its children. */
static inline void print_node(const xmlNode *node)
{
	const xmlNode *before = NULL;

	if (node->type != XML_ELEMENT_NODE) {
		printf("{%d %s}", node->type, or_null((const char *)node->content));
		return;
	}
	printf("<%s", node->name);
	for (const xmlAttr *attribute = node->properties; attribute != NULL; attribute = attribute->next)
		printf(" %s='%s'", attribute->name, attribute->children ? (const char *)attribute->children->content : "NULL");
	printf(node->children != NULL ? ">" : "/>");
	for (const xmlNode *child = node->children; child != NULL; before = child, child = child->next) {
		if (child->parent != node || child->prev != before || child->doc != node->doc)
			abort();
		print_node(child);
	}
	if (node->last != before)
		abort();
	if (before != NULL)
		printf("</%s>", node->name);
}

static inline void print_tree(const char *label, const xmlNode *node)
{
	printf("%s = ", label);
	if (node != NULL)
		print_node(node);
	puts(node != NULL ? "" : "NULL");
}

/* Returns a tree that libcrmcommon has created. The reference's own nodes have private data. */
static inline xmlNode *tree(const char *text)
{
	xmlDoc *parsed = xmlReadDoc((const xmlChar *)text, NULL, NULL, XML_PARSE_NOBLANKS);
	xmlNode *copy = copy_xml(xmlDocGetRootElement(parsed));

	xmlFreeDoc(parsed);
	return copy;
}

static inline xmlNode *at(xmlNode *node, const char *xpath)
{
	return get_xpath_object(xpath, node, LOG_NEVER);
}
