/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libpacemaker: what Pacemaker's command-line tools do, as functions. The library contains the scheduler, and is licensed under
 * GPL-2.0-or-later.
 *
 * Functions return a standard code (crm/common/results.h), and store their report in `*xml` as a <pacemaker-result>. Set `*xml` to
 * NULL before the first call, because each call frees the previous report. Free the last one with free_xml().
 *
 * As for the tools, the variables CIB_file, CIB_shadow and CIB_server select another CIB than the local cluster's.
 */
#ifndef PACEMAKER_PACEMAKER_H_DEFINED
#define PACEMAKER_PACEMAKER_H_DEFINED

#include <glib.h>
#include <libxml/tree.h>

#include <crm/cib/cib_types.h>
#include <crm/pengine/pe_types.h>
#include <crm/stonith-ng.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Reports all that crm_mon can show. An unreadable CIB gives pcmk_rc_ok too, with an <error> in the report. */
int pcmk_status(xmlNodePtr *xml);

/* Lists the configured nodes. `node_types` is NULL, "all", or a comma-separated list of "cluster", "guest" and "remote". */
int pcmk_list_nodes(xmlNodePtr *xml, const char *node_types);

/* Report the state of a node's controller (NULL for the DC's), the DC's name, and pacemakerd's state. A timeout of 0 means 30 s. */
int pcmk_controller_status(xmlNodePtr *xml, const char *dest_node, unsigned int message_timeout_ms);
int pcmk_designated_controller(xmlNodePtr *xml, unsigned int message_timeout_ms);
int pcmk_pacemakerd_status(xmlNodePtr *xml, const char *ipc_name, unsigned int message_timeout_ms);

/*
 * Asks the controller about the node `*node_id`, or about the local one for NULL and 0. Fills each place that is not NULL; free the
 * strings with free(3). The report has the answer only with `show_output`.
 */
int pcmk_query_node_info(xmlNodePtr *xml, uint32_t *node_id, char **node_name, char **uuid, char **state, bool *have_quorum,
	bool *is_remote, bool show_output, unsigned int message_timeout_ms);

/* Does the same for the name only. */
static inline int pcmk_query_node_name(xmlNodePtr *xml, uint32_t node_id, char **node_name, unsigned int message_timeout_ms)
{
	return pcmk_query_node_info(xml, &node_id, node_name, NULL, NULL, NULL, NULL, false, message_timeout_ms);
}

/* Options of pcmk_simulate(). */
enum pcmk_sim_flags {
	pcmk_sim_none = 0,
	pcmk_sim_all_actions = 0x01,      /* the dot file also has unnecessary actions */
	pcmk_sim_show_pending = 0x02,     /* the status has unfinished operations */
	pcmk_sim_process = 0x04,          /* plan a transition */
	pcmk_sim_show_scores = 0x08,      /* the plan has scores */
	pcmk_sim_show_utilization = 0x10, /* the plan has the nodes' capacity */
	pcmk_sim_simulate = 0x20,         /* plan a transition, and report the status after it */
	pcmk_sim_sanitized = 0x40,        /* passwords were removed from the CIB, which must not cause restarts */
	pcmk_sim_verbose = 0x80,          /* the dot file has the ids of actions */
};

/* Events to simulate. Each field is NULL, or has values for the option of crm_simulate(8) with the same name. */
typedef struct {
	GList *node_up;
	GList *node_down;
	GList *node_fail;
	GList *op_inject;
	GList *op_fail;
	GList *ticket_grant;
	GList *ticket_revoke;
	GList *ticket_standby;
	GList *ticket_activate;
	char *watchdog;
	char *quorum;
} pcmk_injections_t;

/* Frees a structure from malloc(3), with its lists and strings. Ignores NULL. */
void pcmk_free_injections(pcmk_injections_t *injections);

/*
 * Reports what the cluster would do after some events. The resulting state replaces the content of `data_set`, and that of a CIB
 * file or shadow CIB. A running cluster never changes. `section_opts` adds sections to the status (crm/common/output.h).
 *
 * The strings may be NULL. All three files are written: the CIB after the events, and the transition as XML and for dot(1).
 */
int pcmk_simulate(xmlNodePtr *xml, pe_working_set_t *data_set, const pcmk_injections_t *injections, unsigned int flags,
	unsigned int section_opts, const char *use_date, const char *input_file, const char *graph_file, const char *dot_file);

/* Reports the digests of a primitive's parameters on a node. `overrides` is NULL, or has values in place of configured ones. */
int pcmk_resource_digests(xmlNodePtr *xml, pe_resource_t *rsc, const pe_node_t *node, GHashTable *overrides);

/* Programs for 2.1.7 and earlier also pass the working set, which is not needed. */
#define pcmk_resource_digests(xml, rsc, node, ...) pcmk_resource_digests(xml, rsc, node, SYSTOLE_OVERRIDES(__VA_ARGS__, 0, 0))
#define SYSTOLE_OVERRIDES(overrides, data_set, ...) ((void) (data_set), (GHashTable *) (overrides))

/*
 * Checks rules with one date expression each. `rule_ids` ends with NULL. By default, `input` is the cluster's CIB and `date` is now.
 * Returns the last result other than pcmk_rc_ok; a range that is in effect gives pcmk_rc_within_range.
 */
int pcmk_check_rules(xmlNodePtr *xml, xmlNodePtr input, const crm_time_t *date, const char **rule_ids);

/* Does the same for one rule. */
static inline int pcmk_check_rule(xmlNodePtr *xml, xmlNodePtr input, const crm_time_t *date, const char *rule_id)
{
	const char *one[2] = { rule_id, NULL };

	return pcmk_check_rules(xml, input, date, one);
}

/* What a report says about a result code. It always has the number. */
enum pcmk_rc_disp_flags {
	pcmk_rc_disp_none = 0,
	pcmk_rc_disp_code = 0x1,
	pcmk_rc_disp_name = 0x2,
	pcmk_rc_disp_desc = 0x4,
};

/* Explain one result code, or all of a type. */
int pcmk_show_result_code(xmlNodePtr *xml, int code, enum pcmk_result_type type, uint32_t flags);
int pcmk_list_result_codes(xmlNodePtr *xml, enum pcmk_result_type type, uint32_t flags);

/*
 * Checks a CIB: XML text, a file, standard input for "-", or the cluster's for NULL. Errors and warnings give
 * pcmk_rc_schema_validation. The report has violations of the schema, and the log has the other problems.
 */
int pcmk_verify(xmlNodePtr *xml, const char *cib_source);

/* Removes a resource whose element is `rsc_type`, such as "group". Succeeds if there is none. */
int pcmk_resource_delete(xmlNodePtr *xml, const char *rsc_id, const char *rsc_type);

/* List this host's agent standards, and the agents of "STANDARD" or "STANDARD:PROVIDER". An empty list is an error. */
int pcmk_list_standards(xmlNodePtr *xml);
int pcmk_list_agents(xmlNodePtr *xml, char *agent_spec);

/* List the OCF providers that have an agent. The first function lists all for NULL. */
int pcmk_list_providers(xmlNodePtr *xml, const char *agent_spec);
int pcmk_list_alternatives(xmlNodePtr *xml, const char *agent_spec);

/* Describe options in the form of an agent's metadata. The lists are complete, whatever `all` is. */
int pcmk_list_cluster_options(xmlNode **xml, bool all);
int pcmk_list_fencing_params(xmlNode **xml, bool all);
int pcmk_list_primitive_meta(xmlNode **xml, bool all);

/* Report a ticket's summary, stored state and constraints, or those of all tickets for NULL. ENXIO means that there are none. */
int pcmk_ticket_info(xmlNodePtr *xml, const char *ticket_id);
int pcmk_ticket_state(xmlNodePtr *xml, const char *ticket_id);
int pcmk_ticket_constraints(xmlNodePtr *xml, const char *ticket_id);

/* Reports an attribute of a ticket, or else `attr_default`. Returns ENXIO if that is needed and NULL. */
int pcmk_ticket_get_attr(xmlNodePtr *xml, const char *ticket_id, const char *attr_name, const char *attr_default);

/* Change a ticket's state. Without `force`, they return EACCES for the attribute "granted" and for deleting a granted ticket. */
int pcmk_ticket_set_attr(xmlNodePtr *xml, const char *ticket_id, GHashTable *attr_set, bool force);
int pcmk_ticket_remove_attr(xmlNodePtr *xml, const char *ticket_id, GList *attr_delete, bool force);
int pcmk_ticket_delete(xmlNodePtr *xml, const char *ticket_id, bool force);

#ifdef __cplusplus
}
#endif

#endif
