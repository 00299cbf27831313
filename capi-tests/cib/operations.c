/* The initial state and the operations of each variant's connection. Each one signs on and off without a target. */
#include "common.h"

#define HAS(operation) printf(" %s=%d", #operation, cib->cmds->operation != NULL)

static void show_operations(const char *name, cib_t *cib)
{
	printf("%s: state %d type %d variant %d call %d timeout %d", name, cib->state, cib->type, cib->variant, cib->call_id,
	       cib->call_timeout);
	printf(" own %d delegate %d list %d", cib->variant_opaque != NULL, cib->delegate_fn != NULL, cib->notify_list != NULL);
	IN_2_1(printf(" callback %d", cib->op_callback != NULL);)
	printf("\n");
	HAS(signon), HAS(signoff), HAS(free), HAS(add_notify_callback), HAS(del_notify_callback);
	HAS(set_connection_dnotify), HAS(noop), HAS(ping), HAS(query), HAS(query_from), HAS(sync), HAS(sync_from);
	HAS(upgrade), HAS(bump_epoch), HAS(create), HAS(modify), HAS(replace), HAS(remove), HAS(erase);
	HAS(register_notification), HAS(register_callback), HAS(register_callback_full), HAS(set_primary);
	HAS(set_secondary);
	IN_2_1(HAS(signon_raw), HAS(set_op_callback), HAS(inputfd), HAS(is_master), HAS(set_master), HAS(set_slave);)
	IN_2_1(HAS(set_slave_all), HAS(update), HAS(delete_absolute), HAS(quit);)
	printf("\n");
	NUM(cib->cmds->signoff(cib));
	cib_delete(cib);
}

int main(void)
{
	crm_xml_init();
	show_operations("native", cib_native_new());
	show_operations("file", cib_file_new("/run/no-such.xml"));
	show_operations("shadow", cib_shadow_new("no-such"));
	show_operations("remote", cib_remote_new("127.0.0.1", "nobody", "none", 1, FALSE));
	return T_END();
}
