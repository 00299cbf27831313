/* crm_xml_set_id(), which has variable arguments. */
#define _GNU_SOURCE

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <libxml/tree.h>

const char *crm_xml_add(xmlNode *node, const char *name, const char *value);
void crm_xml_sanitize_id(char *id);

__attribute__((visibility("hidden"), format(printf, 2, 3)))
void systole_xml_set_id(xmlNode *xml, const char *format, ...)
{
	va_list arguments;
	char *id;

	va_start(arguments, format);
	if (format != NULL && vasprintf(&id, format, arguments) >= 0) {
		crm_xml_sanitize_id(id);
		crm_xml_add(xml, "id", id);
		free(id);
	}
	va_end(arguments);
}
