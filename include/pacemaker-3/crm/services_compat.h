/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated parts of libcrmservice. Included by crm/services.h.
 */
#ifndef PACEMAKER_CRM_SERVICES_COMPAT_H_DEFINED
#define PACEMAKER_CRM_SERVICES_COMPAT_H_DEFINED

#include <crm/common/results.h>
#include <crm/services.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Describes an OCF exit status. Use crm_exit_str() instead. The string is static. */
static inline const char *services_ocf_exitcode_str(enum ocf_exitcode code)
{
	switch (code) {
	case PCMK_OCF_OK: return "ok";
	case PCMK_OCF_UNKNOWN_ERROR: return "error";
	case PCMK_OCF_INVALID_PARAM: return "invalid parameter";
	case PCMK_OCF_UNIMPLEMENT_FEATURE: return "unimplemented feature";
	case PCMK_OCF_INSUFFICIENT_PRIV: return "insufficient privileges";
	case PCMK_OCF_NOT_INSTALLED: return "not installed";
	case PCMK_OCF_NOT_CONFIGURED: return "not configured";
	case PCMK_OCF_NOT_RUNNING: return "not running";
	case PCMK_OCF_RUNNING_PROMOTED: return "promoted";
	case PCMK_OCF_FAILED_PROMOTED: return "promoted (failed)";
	case PCMK_OCF_DEGRADED: return "OCF_DEGRADED";
	case PCMK_OCF_DEGRADED_PROMOTED: return "promoted (degraded)";
	default: return "unknown";
	}
}

#ifdef __cplusplus
}
#endif

#endif
