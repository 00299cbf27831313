/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The structures of libpe_status, which are declared below crm/common/. */
#ifndef PACEMAKER_CRM_PENGINE_PE_TYPES_H_DEFINED
#define PACEMAKER_CRM_PENGINE_PE_TYPES_H_DEFINED

#include <stdbool.h>
#include <sys/types.h>
#include <libxml/tree.h>
#include <glib.h>

#include <crm/common/iso8601.h>
#include <crm/common/scheduler.h>
#include <crm/pengine/common.h>

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/pengine/pe_types_compat.h>
#endif

#endif
