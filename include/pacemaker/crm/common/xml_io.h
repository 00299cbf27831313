/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Later releases keep the functions for XML in files and texts here. Systole declares them in crm/common/xml.h. */
#ifndef PACEMAKER_CRM_COMMON_XML_IO_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_IO_H_DEFINED

#include <crm/common/xml.h>

#endif
