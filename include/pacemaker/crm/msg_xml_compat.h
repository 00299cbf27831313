/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated parts of crm/msg_xml.h. Include that header instead. */
#ifndef PACEMAKER_CRM_MSG_XML_COMPAT_H_DEFINED
#define PACEMAKER_CRM_MSG_XML_COMPAT_H_DEFINED

#include <crm/common/agents.h>
#include <crm/msg_xml.h>

/* Parameters for one version of an agent, which have no effect. */
#define XML_ATTR_RA_VERSION "ra-version"
#define XML_TAG_OP_VER_ATTRS "op_versioned_attrs"
#define XML_TAG_OP_VER_META "op_versioned_meta"
#define XML_TAG_RSC_VER_ATTRS "rsc_versioned_attrs"

/* Former names of other macros. */
#define PCMK_XE_PROMOTED_MAX_LEGACY PCMK_XA_PROMOTED_MAX_LEGACY
#define PCMK_XE_PROMOTED_NODE_MAX_LEGACY PCMK_XA_PROMOTED_NODE_MAX_LEGACY
#define XML_CIB_TAG_MASTER PCMK_XE_PROMOTABLE_LEGACY
#define XML_RSC_ATTR_MASTER_MAX PCMK_XA_PROMOTED_MAX_LEGACY
#define XML_RSC_ATTR_MASTER_NODEMAX PCMK_XA_PROMOTED_NODE_MAX_LEGACY
#define XML_RSC_ATTR_PROVIDES PCMK_STONITH_PROVIDES

#endif
