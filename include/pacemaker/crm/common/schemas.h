/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The CIB's schemas. */
#ifndef PACEMAKER_CRM_COMMON_SCHEMAS_H_DEFINED
#define PACEMAKER_CRM_COMMON_SCHEMAS_H_DEFINED

#include <stdbool.h>

#include <libxml/tree.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Replaces a CIB by an upgraded one if its schema has an older major version. Returns a standard result code. */
int pcmk_update_configured_schema(xmlNode **xml);

#ifdef __cplusplus
}
#endif

#endif
