/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated names of XML elements and attributes. See crm/common/xml_names.h for the current ones. */
#ifndef PACEMAKER_CRM_MSG_XML_COMPAT_H_DEFINED
#define PACEMAKER_CRM_MSG_XML_COMPAT_H_DEFINED

#include <crm/common/xml.h>

/* Attributes. */
#define XML_CIB_ATTR_SHUTDOWN "shutdown"

/* Elements. */
#define XML_CIB_TAG_NVPAIR PCMK_XE_NVPAIR
#define XML_CIB_TAG_STATE "node_state"
#define XML_TAG_ATTR_SETS PCMK_XE_INSTANCE_ATTRIBUTES
#define XML_TAG_CIB PCMK_XE_CIB
#define XML_TAG_TRANSIENT_NODEATTRS "transient_attributes"

#endif
