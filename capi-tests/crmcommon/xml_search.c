/* XPath, references, sections of a CIB, and the log lines of trees. */
/* T_STORED */
#include "xml.h"

static const char CIB[] = "<cib><configuration><nodes><node id='1'>text</node><node id='2'><!--c--></node></nodes><resources>"
	"<set id='s'/><set id-ref='s'/><set id-ref='none'/><set id='d'/><set id='d'/><set id-ref='d'/><other id-ref='s'/>"
	"</resources></configuration><status/></cib>";

static void print_name(const xmlNode *node)
{
	if (node == NULL)
		printf(" NULL");
	else
		printf(" %s(%s)", node->name, or_null(crm_element_value(node, "id")));
}

static void delete(xmlNode *node, void *count)
{
	print_name(node);
	++*(int *)count;
	free_xml(node);
}

static void searches(xmlNode *cib)
{
	const char *paths[] = { "//node", "/cib", "/", "//node/@id", "//text()", "//comment()", "//nodes | //node | //status", "//none",
		"count(//node)", "//[", "", "node", "//node[@id='2']" };

	EACH(index, paths) {
		xmlXPathObjectPtr found = xpath_search(cib->last, paths[index]);

		printf("%s: %s, %d:", paths[index], found != NULL ? "valid" : "invalid", numXpathResults(found));
		for (int match = -1; match <= numXpathResults(found); match++)
			print_name(getXpathResult(found, match));
		print_name(getXpathResult(found, 0));
		freeXpathObject(found);
		found = xpath_search(cib, paths[index]);
		dedupXpathResults(found);
		printf("; outermost:");
		for (int match = 0; match < numXpathResults(found); match++)
			print_name(getXpathResult(found, match));
		freeXpathObject(found);
		printf("; only:");
		print_name(at(cib, paths[index]));
		puts("");
	}
	NUMBER(at(cib, NULL) == cib);
	TREE(at(NULL, "//cib"));
	NUMBER(xpath_search(cib, NULL) == NULL);
	TREE(get_xpath_object("//node", cib, LOG_STDOUT));
	TREE(get_xpath_object("//none", cib->last, LOG_STDOUT));
#ifndef PACEMAKER_3
	TREE(get_xpath_object_relative("/node[@id='1']", at(cib, "//nodes"), LOG_NEVER));
	TREE(get_xpath_object_relative("//node", cib->last, LOG_NEVER));
	TREE(get_xpath_object_relative(NULL, cib, LOG_NEVER));
#endif
}

static void sections(xmlNode *cib)
{
	const char *names[] = { NULL, "cib", "all", "status", "configuration", "crm_config", "nodes", "resources", "constraints",
		"op_defaults", "rsc_defaults", "acls", "fencing-topology", "tags", "alerts", "tickets", "Nodes", "" };

	EACH(index, names) {
		printf("%s: %s in %s:", or_null(names[index]), or_null(pcmk_cib_xpath_for(names[index])),
			or_null(pcmk_cib_parent_name_for(names[index])));
		print_name(pcmk_find_cib_element(cib, names[index]));
		puts("");
	}
}

static void print_line(int32_t target, struct qb_log_callsite *site, struct timespec *time, const char *line)
{
	printf("log %d %s: %s\n", site->priority, site->function, line);
}

static void logs(void)
{
	xmlNode *node = tree("<a hidden='secret' secret='1' x='&lt;&apos;&#10;'><!--c--><b>text</b><c/></a>");
	int32_t target;

	qb_log_init("xml", LOG_USER, LOG_EMERG);
	qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	target = qb_log_custom_open(print_line, NULL, NULL, NULL);
	qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FUNCTION, "caller", LOG_INFO);
	qb_log_ctl(target, QB_LOG_CONF_ENABLED, QB_TRUE);
#ifdef PACEMAKER_3
	pcmk_log_xml_as("file.c", "caller", 1, 0, LOG_NOTICE, "label", node);
	pcmk_log_xml_as("file.c", "caller", 2, 0, LOG_INFO, NULL, node->last);
	pcmk_log_xml_as("file.c", "caller", 3, 0, LOG_DEBUG, "label", node);
	pcmk_log_xml_as("file.c", "caller", 4, 0, LOG_STDOUT, "label", NULL);
#else
	log_data_element(LOG_NOTICE, "file.c", "caller", 1, "label", node, 1, xml_log_option_formatted);
	log_data_element(LOG_INFO, "file.c", "caller", 2, NULL, node, 1, 0);
	log_data_element(LOG_DEBUG, "file.c", "caller", 3, "label", node, 0, 0);
	log_data_element(LOG_NEVER, "file.c", "caller", 4, "label", node, 0, 0);
	log_data_element(LOG_STDOUT, "file.c", "caller", 5, "label", NULL, 0, 0);
	log_data_element(LOG_STDOUT, "file.c", "caller", 6, "label", node->children, 2, xml_log_option_formatted);
	log_data_element(LOG_STDOUT, "file.c", "caller", 7, "+ ", node, 0, xml_log_option_formatted | xml_log_option_dirty_add);
#endif
	qb_log_fini();
	free_xml(node);
}

int main(void)
{
	xmlNode *cib;
	int count = 0;

	crm_xml_init();
	cib = tree(CIB);
	searches(cib);
	sections(cib);
	for (xmlNode *child = at(cib, "//resources")->children; child != NULL; child = child->next) {
		TREE(expand_idref(child, NULL));
		TREE(expand_idref(child, cib->last));
	}
	TREE(expand_idref(NULL, cib));
	crm_foreach_xpath_result(cib, "//set[@id]", delete, &count);
	crm_foreach_xpath_result(cib, "//none", delete, &count);
	NUMBER(count);
	TREE(cib);
	free_xml(cib);
	logs();
	crm_xml_cleanup();
	return 0;
}
