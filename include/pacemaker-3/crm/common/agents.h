/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: classes ("standards") and names of agents.
 */
#ifndef PACEMAKER_CRM_COMMON_AGENTS_H_DEFINED
#define PACEMAKER_CRM_COMMON_AGENTS_H_DEFINED

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The classes. */
#define PCMK_RESOURCE_CLASS_OCF "ocf"
#define PCMK_RESOURCE_CLASS_LSB "lsb"
#define PCMK_RESOURCE_CLASS_SYSTEMD "systemd"
#define PCMK_RESOURCE_CLASS_SERVICE "service"
#define PCMK_RESOURCE_CLASS_STONITH "stonith"
#define PCMK_RESOURCE_CLASS_ALERT "alert"

/* Parameters of fence devices that pacemaker itself reads. */
#define PCMK_STONITH_ACTION_LIMIT "pcmk_action_limit"
#define PCMK_STONITH_DELAY_BASE "pcmk_delay_base"
#define PCMK_STONITH_DELAY_MAX "pcmk_delay_max"
#define PCMK_STONITH_HOST_ARGUMENT "pcmk_host_argument"
#define PCMK_STONITH_HOST_CHECK "pcmk_host_check"
#define PCMK_STONITH_HOST_LIST "pcmk_host_list"
#define PCMK_STONITH_HOST_MAP "pcmk_host_map"
#define PCMK_STONITH_PROVIDES "provides"
#define PCMK_STONITH_STONITH_TIMEOUT "stonith-timeout"

/* The supported version of the OCF standard. */
#define PCMK_OCF_MAJOR_VERSION "1"
#define PCMK_OCF_MINOR_VERSION "1"
#define PCMK_OCF_VERSION "1.1"

/* The properties of a class. */
enum pcmk_ra_caps {
	pcmk_ra_cap_none = 0,
	/* Agents are grouped by provider. */
	pcmk_ra_cap_provider = 0x01,
	/* The action "monitor" is called "status". */
	pcmk_ra_cap_status = 0x02,
	/* Agents have parameters. */
	pcmk_ra_cap_params = 0x04,
	/* Instances of a clone can differ. */
	pcmk_ra_cap_unique = 0x08,
	/* Resources can be promoted. */
	pcmk_ra_cap_promotable = 0x10,
	/* Agents read their parameters from standard input. */
	pcmk_ra_cap_stdin = 0x20,
	/* Resources have the parameters of pcmk_stonith_param(). */
	pcmk_ra_cap_fence_params = 0x40,
	/* Tools can run the agents without the cluster. */
	pcmk_ra_cap_cli_exec = 0x80,
};

/* Returns the properties of a class. Its name may have any case. */
uint32_t pcmk_get_ra_caps(const char *standard);

/* Returns CLASS:PROVIDER:TYPE, or CLASS:TYPE without a provider, for free(3). Returns NULL without a class or a type. */
char *crm_generate_ra_key(const char *standard, const char *provider, const char *type);

/* Splits such a name into strings for free(3). `provider` becomes NULL for a class without providers. Returns a legacy code. */
int crm_parse_agent_spec(const char *spec, char **standard, char **provider, char **type);

/* Returns whether a parameter of a fence device is for pacemaker, and not for the agent. */
bool pcmk_stonith_param(const char *param);

#ifdef __cplusplus
}
#endif

/* Names that 3.0.1 and 3.0.2 added. */
#define PCMK_FENCING_ACTION_LIMIT "pcmk_action_limit"
#define PCMK_FENCING_DELAY_BASE "pcmk_delay_base"
#define PCMK_FENCING_DELAY_MAX "pcmk_delay_max"
#define PCMK_FENCING_HOST_ARGUMENT "pcmk_host_argument"
#define PCMK_FENCING_HOST_CHECK "pcmk_host_check"
#define PCMK_FENCING_HOST_LIST "pcmk_host_list"
#define PCMK_FENCING_HOST_MAP "pcmk_host_map"
#define PCMK_FENCING_PROVIDES "provides"

#endif
