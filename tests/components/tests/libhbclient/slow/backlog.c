/* Sends without blocking to a daemon that does not read. Prints how many messages wait when the first one is refused. */
#include <hb_api.h>
#include <err.h>
#include <signal.h>

int main(void)
{
	ll_cluster_t *hb = ll_cluster_new("heartbeat");
	struct llc_ops *ops = hb->llc_ops;
	struct ha_msg *message = ha_msg_new(0);

	if (ops->signon(hb, "test") != HA_OK)
		errx(1, "%s", ops->errmsg(hb));
	IPC_Channel *channel = ops->ipcchan(hb);
	pid_t daemon = channel->farside_pid;
	if (daemon <= 1 || kill(daemon, SIGSTOP))
		errx(1, "cannot pause the daemon");

	ops->set_send_block_mode(hb, FALSE);
	ha_msg_add(message, F_TYPE, "load");
	for (int sent = 0; sent < 10000 && ops->sendclustermsg(hb, message) == HA_OK; sent++)
		;

	printf("%zu wait, connected %d\n", channel->send_queue->current_qlen, ops->chan_is_connected(hb));
	return kill(daemon, SIGCONT) != 0;
}
