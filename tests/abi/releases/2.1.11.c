/* A program for Pacemaker 2.1.11. It uses what the structures have gained since 2.1.5. The argument is a CIB. */
#include <crm/cib.h>
#include <crm/cluster.h>
#include <crm/common/ipc_pacemakerd.h>
#include <crm/common/scheduler.h>
#include <crm/common/xml_io.h>
#include <crm/pengine/status.h>
#include <pacemaker.h>

static void print_resource(const pcmk_resource_t *rsc)
{
	unsigned int all = 9, clean = 9;
	const pcmk_node_t *node = rsc->fns->active_node(rsc, &all, &clean);

	printf("%s: on %s, %u of %u clean, at most %u and %u, container %d\n", pcmk_resource_id(rsc), pcmk__node_name(node), clean,
	       all, rsc->fns->max_per_node(rsc), resource_class_functions[rsc->variant].max_per_node(rsc),
	       pcmk_is_set(rsc->flags, pcmk_rsc_replica_container));
}

static void print_status(const char *file)
{
	pcmk_scheduler_t *scheduler = pe_new_working_set();
	xmlNode *report = NULL;

	pcmk_set_scheduler_cib(scheduler, filename2xml(file));
	cluster_status(scheduler);
	printf("quorum %d, pending %u s, fences remote nodes %d\n", pcmk_is_set(scheduler->flags, pcmk_sched_quorate),
	       scheduler->node_pending_timeout, scheduler->fence_remote_without_quorum);
	for (const GList *item = scheduler->resources; item != NULL; item = item->next)
		print_resource(item->data);
	print_resource(pe_find_resource(scheduler->resources, "web-podman-0"));

	printf("digests: %s\n", pcmk_rc_name(pcmk_resource_digests(&report, pe_find_resource(scheduler->resources, "db"),
								   pcmk_find_node(scheduler, "n1"), NULL)));
	free_xml(report);

	pe_reset_working_set(scheduler);
	printf("after a reset: pending %u s\n", scheduler->node_pending_timeout);
	pe_free_working_set(scheduler);
}

int main(int argc, char **argv)
{
	cib_t *cib = cib_file_new(argv[argc - 1]);
	const crm_node_t *peer;

	crm_xml_init();
	print_status(argv[argc - 1]);

	cib->cmds->set_user(cib, "alice");
	printf("transaction of %s: %d", cib->user, cib->cmds->init_transaction(cib));
	printf(", open %d\n", cib->transaction != NULL);
	cib->cmds->end_transaction(cib, false, cib_none);
	cib_delete(cib);

	crm_peer_init();
	peer = crm_remote_peer_get("r1");
	printf("%s: member since %ld, host %d\n", peer->uname, (long) peer->when_member, peer->conn_host != NULL);
	crm_peer_destroy();

	printf("%s %s %s %s\n", pcmk_pacemakerd_api_daemon_state_enum2text(pcmk_pacemakerd_state_remote),
	       crm_join_phase_str(crm_join_nack_quiet), pcmk_action_text(pcmk_action_promote), pcmk_rc_name(pcmk_rc_bad_input));
	printf("%s\n", crm_time_as_string(crm_time_new("2030-01-01 12:00:00Z"), crm_time_log_timeofday | crm_time_usecs));
	printf("tools run OCF agents: %d\n", pcmk_is_set(pcmk_get_ra_caps("ocf"), pcmk_ra_cap_cli_exec));
	return 0;
}
