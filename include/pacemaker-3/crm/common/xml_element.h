/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Attributes of XML elements. */
#ifndef PACEMAKER_CRM_COMMON_XML_ELEMENT_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_ELEMENT_H_DEFINED

#include <sys/time.h>

#include <glib.h>
#include <libxml/tree.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Sets an attribute. Returns the stored value, or NULL if an argument is NULL. */
const char *crm_xml_add(xmlNode *node, const char *name, const char *value);
const char *crm_xml_add_int(xmlNode *node, const char *name, int value);
const char *crm_xml_add_ll(xmlNode *node, const char *name, long long value);
const char *crm_xml_add_ms(xmlNode *node, const char *name, guint ms);

/* Stores a time in two attributes, or only its seconds if `name_usec` is NULL. Returns the stored seconds. */
const char *crm_xml_add_timeval(xmlNode *xml, const char *name_sec, const char *name_usec, const struct timeval *value);

/* Returns an attribute's value, or NULL. It is valid until the attribute changes. */
const char *crm_element_value(const xmlNode *data, const char *name);

/* Returns a copy of the value. The caller frees it with free(3). */
char *crm_element_value_copy(const xmlNode *data, const char *name);

/* Reads an attribute as a decimal number. Returns 0, or -1 if it is missing, invalid or out of range. */
int crm_element_value_int(const xmlNode *data, const char *name, int *dest);
int crm_element_value_ll(const xmlNode *data, const char *name, long long *dest);
int crm_element_value_epoch(const xmlNode *xml, const char *name, time_t *dest);

/* The same, but a missing attribute counts as 0. */
int crm_element_value_ms(const xmlNode *data, const char *name, guint *dest);

/* Reads what crm_xml_add_timeval() stores. Missing parts are 0. Returns 0, or another number for an invalid part. */
int crm_element_value_timeval(const xmlNode *data, const char *name_sec, const char *name_usec, struct timeval *dest);

/* Copies the attribute `element` from `obj1` to `obj2`. Returns its value. */
const char *crm_copy_xml_element(const xmlNode *obj1, xmlNode *obj2, const char *element);

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/xml_element_compat.h>
#endif

#endif
