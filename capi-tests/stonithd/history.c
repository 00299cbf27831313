/* T_FRESH: the history of other programs' daemon is not empty */
#include "common.h"

static void history(stonith_t *st, int options, const char *target)
{
	stonith_history_t *list = (stonith_history_t *) 1;

	printf("history of %s: %d\n", target ? target : "all", CALL(st, history, options, target, &list, 5));
	for (stonith_history_t *each = list; each; each = each->next) {
		show("target", each->target);
		show("action", each->action);
		show("delegate", each->delegate);
		show_client(each->client);
		show("reason", each->exit_reason);
		printf(" origin=%d state=%s completed=%d,%d\n", each->origin != NULL, stonith_op_state_str(each->state),
		       each->completed > 1000000000, each->completed_nsec > 0);
	}
	fflush(stdout);
	stonith_history_free(list);
}

int main(void)
{
	stonith_t *st = connected();

	history(st, SYNC, NULL);
	history(st, 0, "t1");
	NUM(with_device(st, "good", "pcmk_off_action", "off"));
	NUM(CALL(st, fence, SYNC, "t1", "off", 5, 0));
	history(st, SYNC, "t1");
	NUM(CALL(st, remove_device, SYNC, "good"));
	NUM(with_device(st, "bad", "mode", "fail"));
	NUM(CALL(st, fence, SYNC, "t1", "off", 3, 0));
	NUM(with_device(st, "bad", "mode", "slow"));
	IS(CALL(st, fence, 0, "t2", "off", 9, 0) > 0);
	t_sleep(1500);
	history(st, SYNC, "t2");
	history(st, SYNC, "t3");
	history(st, SYNC | st_opt_cleanup, "t1");
	t_sleep(1000);
	history(st, SYNC, "t1");
	stonith_history_free(NULL);
	stonith_api_delete(st);
	return T_END();
}
