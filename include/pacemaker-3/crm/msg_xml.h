/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Deprecated. Include crm/common/xml.h instead. */
#ifndef PACEMAKER_CRM_MSG_XML_H_DEFINED
#define PACEMAKER_CRM_MSG_XML_H_DEFINED

#if defined(PCMK_ALLOW_DEPRECATED) && (PCMK_ALLOW_DEPRECATED != 1)
#error crm/msg_xml.h is deprecated: include crm/common/xml.h
#endif

#include <crm/msg_xml_compat.h>

#endif
