/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep deprecated names here. Systole declares them in crm/common/xml_io.h. */
#ifndef PACEMAKER_CRM_COMMON_XML_IO_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_IO_COMPAT_H_DEFINED

#include <crm/common/xml_io.h>

#endif
