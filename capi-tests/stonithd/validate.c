/* Validation does not need the fencer. */
#include "common.h"

/* Pacemaker 3.0.0 returns standard codes, although its header promises negative ones. */
static int as_documented(int rc)
{
#ifdef PACEMAKER_3
	if (rc > 0 || rc <= pcmk_rc_error)
		return pcmk_rc2legacy(rc);
#endif
	return rc;
}

static void validate(stonith_t *st, const char *agent, const char *space, stonith_key_value_t *params, int timeout)
{
	char *out = (char *) 1, *err = (char *) 1;
	int rc = as_documented(CALL(st, validate, SYNC, "device", space, agent, params, timeout, &out, &err));

	printf("%s (%s): %d %s %s\n", agent, space ? space : "-", rc, quoted(out), quoted(err));
	fflush(stdout);
	free(out);
	free(err);
	stonith_key_value_freeall(params, 1, 1);
}

int main(void)
{
	stonith_t *st = stonith_api_new();

	validate(st, "fence_test", NULL, pairs("mode", "print", "ip", "1.2.3.4", NULL), 5);
	validate(st, "fence_test", NULL, pairs("mode", "print", "pcmk_host_list", "t1", "pcmk_host_map", "t1:2", "action",
	                                       "off", "CRM_meta_timeout", "5", "crm_feature_set", "3", "empty", "", NULL), 5);
	validate(st, "fence_plug", "stonith-ng", pairs("mode", "print", NULL), 5);
	validate(st, "fence_bare", NULL, pairs("mode", "print", NULL), 5);
	validate(st, "fence_test", NULL, pairs("mode", "print", "port", "7", NULL), 5);
	/* Pacemaker 3.0.0 drops this parameter before it reads it. */
	IN_2_1(validate(st, "fence_test", NULL, pairs("mode", "print", "pcmk_host_argument", "host", NULL), 5);)
	validate(st, "fence_test", NULL, pairs("mode", "print", "pcmk_validate-all_action", "check", NULL), 5);
	validate(st, "fence_test", NULL, pairs("mode", "fail", NULL), 5);
	validate(st, "fence_test", NULL, pairs("mode", "once", NULL), 5);
	validate(st, "fence_test", NULL, pairs("mode", "timeout", NULL), 5);
	validate(st, "fence_test", NULL, pairs("mode", "unknown", NULL), 5);
	validate(st, "fence_test", NULL, pairs("mode", "slow", NULL), 2);
	validate(st, "fence_slow", NULL, pairs("mode", "print", NULL), 1);
	validate(st, "fence_text", NULL, pairs("mode", "print", NULL), 5);
	validate(st, "fence_plain", NULL, NULL, 5);
	validate(st, "fence_none", NULL, NULL, 5);
	validate(st, "fence_test", "internal", NULL, 5);
	validate(st, "null", NULL, NULL, 5);
	NUM(CALL(st, validate, SYNC, NULL, NULL, "fence_test", NULL, 0, NULL, NULL));
	NUM(as_documented(CALL(st, validate, SYNC, NULL, NULL, "fence_none", NULL, 0, NULL, NULL)));
	stonith_api_delete(st);
	return T_END();
}
