/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: result codes. There are five kinds:
 *   standard codes  0, a positive errno, or a negative pcmk_rc_ value
 *   legacy codes    0, or the negative of an errno or of a pcmk_err_ value
 *   exit codes      how a program has ended
 *   OCF codes       what an agent has returned
 *   statuses        whether an agent could be run at all
 */
#ifndef PACEMAKER_CRM_COMMON_RESULTS_H_DEFINED
#define PACEMAKER_CRM_COMMON_RESULTS_H_DEFINED

#include <glib.h>

#ifdef __cplusplus
extern "C" {
#endif

/* C has this keyword since C11, and C++ lacks it. */
#if !defined(_Noreturn) && (defined(__cplusplus) || !defined(__STDC_VERSION__) || __STDC_VERSION__ < 201112L)
#define _Noreturn __attribute__((__noreturn__))
#endif

/* Legacy codes, without their sign. */
#define pcmk_ok 0
#define PCMK_ERROR_OFFSET 190
#define PCMK_CUSTOM_OFFSET 200
#define pcmk_err_generic 201
#define pcmk_err_no_quorum 202
#define pcmk_err_schema_validation 203
#define pcmk_err_transform_failed 204
#define pcmk_err_old_data 205
#define pcmk_err_diff_failed 206
#define pcmk_err_diff_resync 207
#define pcmk_err_cib_modified 208
#define pcmk_err_cib_backup 209
#define pcmk_err_cib_save 210
#define pcmk_err_schema_unchanged 211
#define pcmk_err_cib_corrupt 212
#define pcmk_err_multiple 213
#define pcmk_err_node_unknown 214
#define pcmk_err_already 215
#define pcmk_err_bad_nvpair 216
#define pcmk_err_unknown_format 217

/* Standard codes other than errno values. pcmk_rc_str() describes them. */
enum pcmk_rc_e {
	pcmk_rc_digest_mismatch = -1043,
	pcmk_rc_cs_internal = -1042,
	pcmk_rc_ipc_more = -1041,
	pcmk_rc_no_dc = -1040,
	pcmk_rc_compression = -1039,
	pcmk_rc_ns_resolution = -1038,
	pcmk_rc_no_transaction = -1037,
	pcmk_rc_bad_xml_patch = -1036,
	pcmk_rc_bad_input = -1035,
	pcmk_rc_disabled = -1034,
	pcmk_rc_duplicate_id = -1033,
	pcmk_rc_unpack_error = -1032,
	pcmk_rc_invalid_transition = -1031,
	pcmk_rc_graph_error = -1030,
	pcmk_rc_dot_error = -1029,
	pcmk_rc_underflow = -1028,
	pcmk_rc_no_input = -1027,
	pcmk_rc_no_output = -1026,
	pcmk_rc_after_range = -1025,
	pcmk_rc_within_range = -1024,
	pcmk_rc_before_range = -1023,
	pcmk_rc_undetermined = -1022,
	pcmk_rc_op_unsatisfied = -1021,
	pcmk_rc_ipc_pid_only = -1020,
	pcmk_rc_ipc_unresponsive = -1019,
	pcmk_rc_ipc_unauthorized = -1018,
	pcmk_rc_no_quorum = -1017,
	pcmk_rc_schema_validation = -1016,
	pcmk_rc_schema_unchanged = -1015,
	pcmk_rc_transform_failed = -1014,
	pcmk_rc_old_data = -1013,
	pcmk_rc_diff_failed = -1012,
	pcmk_rc_diff_resync = -1011,
	pcmk_rc_cib_modified = -1010,
	pcmk_rc_cib_backup = -1009,
	pcmk_rc_cib_save = -1008,
	pcmk_rc_cib_corrupt = -1007,
	pcmk_rc_multiple = -1006,
	pcmk_rc_node_unknown = -1005,
	pcmk_rc_already = -1004,
	pcmk_rc_bad_nvpair = -1003,
	pcmk_rc_unknown_format = -1002,
	pcmk_rc_error = -1001,
	pcmk_rc_ok = 0,
};

/* The exit codes of agents. The last two come from pacemaker itself. */
enum ocf_exitcode {
	PCMK_OCF_OK = 0,
	PCMK_OCF_UNKNOWN_ERROR = 1,
	PCMK_OCF_INVALID_PARAM = 2,
	PCMK_OCF_UNIMPLEMENT_FEATURE = 3,
	PCMK_OCF_INSUFFICIENT_PRIV = 4,
	PCMK_OCF_NOT_INSTALLED = 5,
	PCMK_OCF_NOT_CONFIGURED = 6,
	PCMK_OCF_NOT_RUNNING = 7,
	PCMK_OCF_RUNNING_PROMOTED = 8,
	PCMK_OCF_FAILED_PROMOTED = 9,
	PCMK_OCF_DEGRADED = 190,
	PCMK_OCF_DEGRADED_PROMOTED = 191,
	PCMK_OCF_CONNECTION_DIED = 189,
	PCMK_OCF_UNKNOWN = 193,
};

/* The exit codes of programs. crm_exit_str() describes them. */
typedef enum crm_exit_e {
	/* As in OCF. */
	CRM_EX_OK = 0,
	CRM_EX_ERROR = 1,
	CRM_EX_INVALID_PARAM = 2,
	CRM_EX_UNIMPLEMENT_FEATURE = 3,
	CRM_EX_INSUFFICIENT_PRIV = 4,
	CRM_EX_NOT_INSTALLED = 5,
	CRM_EX_NOT_CONFIGURED = 6,
	CRM_EX_NOT_RUNNING = 7,
	CRM_EX_PROMOTED = 8,
	CRM_EX_FAILED_PROMOTED = 9,

	/* As in sysexits.h. */
	CRM_EX_USAGE = 64,
	CRM_EX_DATAERR = 65,
	CRM_EX_NOINPUT = 66,
	CRM_EX_NOUSER = 67,
	CRM_EX_NOHOST = 68,
	CRM_EX_UNAVAILABLE = 69,
	CRM_EX_SOFTWARE = 70,
	CRM_EX_OSERR = 71,
	CRM_EX_OSFILE = 72,
	CRM_EX_CANTCREAT = 73,
	CRM_EX_IOERR = 74,
	CRM_EX_TEMPFAIL = 75,
	CRM_EX_PROTOCOL = 76,
	CRM_EX_NOPERM = 77,
	CRM_EX_CONFIG = 78,

	/* Pacemaker's own. */
	CRM_EX_FATAL = 100,
	CRM_EX_PANIC = 101,
	CRM_EX_DISCONNECT = 102,
	CRM_EX_OLD = 103,
	CRM_EX_DIGEST = 104,
	CRM_EX_NOSUCH = 105,
	CRM_EX_QUORUM = 106,
	CRM_EX_UNSAFE = 107,
	CRM_EX_EXISTS = 108,
	CRM_EX_MULTIPLE = 109,
	CRM_EX_EXPIRED = 110,
	CRM_EX_NOT_YET_IN_EFFECT = 111,
	CRM_EX_INDETERMINATE = 112,
	CRM_EX_UNSATISFIED = 113,
	CRM_EX_NO_DC = 114,
	CRM_EX_TIMEOUT = 124,
	CRM_EX_DEGRADED = 190,
	CRM_EX_DEGRADED_PROMOTED = 191,
	CRM_EX_NONE = 193,
	CRM_EX_MAX = 255,
} crm_exit_t;

/* The status of an action. The agent's exit code only counts with PCMK_EXEC_DONE. */
enum pcmk_exec_status {
	PCMK_EXEC_UNKNOWN = -2,
	PCMK_EXEC_PENDING = -1,
	PCMK_EXEC_DONE = 0,
	PCMK_EXEC_CANCELLED = 1,
	PCMK_EXEC_TIMEOUT = 2,
	PCMK_EXEC_NOT_SUPPORTED = 3,
	PCMK_EXEC_ERROR = 4,
	PCMK_EXEC_ERROR_HARD = 5,
	PCMK_EXEC_ERROR_FATAL = 6,
	PCMK_EXEC_NOT_INSTALLED = 7,
	PCMK_EXEC_NOT_CONNECTED = 8,
	PCMK_EXEC_INVALID = 9,
	PCMK_EXEC_NO_FENCE_DEVICE = 10,
	PCMK_EXEC_NO_SECRETS = 11,
	PCMK_EXEC_MAX = PCMK_EXEC_NO_SECRETS,
};

/* The kind of a code. */
enum pcmk_result_type {
	pcmk_result_legacy = 0,
	pcmk_result_rc = 1,
	pcmk_result_exitcode = 2,
	pcmk_result_exec_status = 3,
};

/* Stores a code's name in C and its description, where they are not NULL. Returns pcmk_rc_undetermined for statuses. */
int pcmk_result_get_strings(int code, enum pcmk_result_type type, const char **name, const char **desc);

/* Return the name in C and the description of a standard code. They stay valid, except as for strerror(3). */
const char *pcmk_rc_name(int rc);
const char *pcmk_rc_str(int rc);

/* Do the same for a legacy code, whatever its sign. */
const char *pcmk_errorname(int rc);
const char *pcmk_strerror(int rc);

/* Do the same for an exit code. */
const char *crm_exit_name(crm_exit_t exit_code);
const char *crm_exit_str(crm_exit_t exit_code);

/* Convert a standard code to the nearest code of another kind. */
crm_exit_t pcmk_rc2exitc(int rc);
enum ocf_exitcode pcmk_rc2ocf(int rc);
int pcmk_rc2legacy(int rc);

/* Converts a legacy code, whatever its sign, to a standard code. */
int pcmk_legacy2rc(int legacy_rc);

/* Frees what the library holds, closes the log and ends the process. */
_Noreturn crm_exit_t crm_exit(crm_exit_t rc);

/* Logs a failed condition, and aborts the process. With `do_fork`, a child aborts instead if `do_core`, and the call returns. */
void crm_abort(
	const char *file,
	const char *function,
	int line,
	const char *condition,
	gboolean do_core,
	gboolean do_fork);

/* Describes a status. */
static inline const char *pcmk_exec_status_str(enum pcmk_exec_status status)
{
	static const char *const texts[] = {
		"Pending",
		"Done",
		"Cancelled",
		"Timed out",
		"Unsupported",
		"Error",
		"Hard error",
		"Fatal error",
		"Not installed",
		"Internal communication failure",
		"Cannot execute now",
		"No fence device",
		"CIB secrets unavailable",
	};

	if (status < PCMK_EXEC_PENDING || status > PCMK_EXEC_MAX) {
		return "Unrecognized status (bug?)";
	}
	return texts[status - PCMK_EXEC_PENDING];
}

#ifdef __cplusplus
}
#endif

#if !defined(PCMK_ALLOW_DEPRECATED) || (PCMK_ALLOW_DEPRECATED == 1)
#include <crm/common/results_compat.h>
#endif

#endif
