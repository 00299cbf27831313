/* T_NOT_STORED: it lists the machine's fence agents */
#include "common.h"

int main(void)
{
	static const char *const names[] = {
		NULL, "any", "redhat", "stonith-ng", "heartbeat", "internal", "unknown", "",
	};
	static const char *const agents[] = {
		"fence_test", "fence_plain", "fence_folder", "fence_none", "null", "external/ssh", "external/none", "",
	};
	stonith_t *st = stonith_api_new();

	for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
		stonith_key_value_t *list = NULL;
		int rc = CALL(st, list_agents, SYNC, names[i], &list, 5);

		show_values(names[i] ? names[i] : "(null)", rc, list);
		printf("namespace %d\n", stonith_text2namespace(names[i]));
	}
	/* an existing list */
	stonith_key_value_t *list = pairs("a", "b", NULL);

	show_values("more", CALL(st, list_agents, SYNC, "redhat", &list, 5), list);
	NUM(CALL(st, list_agents, SYNC, NULL, NULL, 5));
	for (size_t i = 0; i < G_N_ELEMENTS(agents); i++) {
		printf("%s: %d %d %d", agents[i], stonith_agent_exists(agents[i], 0),
		       stonith_get_namespace(agents[i], NULL), stonith_get_namespace(agents[i], "internal"));
		IN_2_1(printf(" %s", get_stonith_provider(agents[i], "heartbeat"));)
		printf("\n");
	}
	NUM(stonith_agent_exists(NULL, 5));
	for (int i = -1; i < 6; i++)
		puts(stonith_namespace2text(i));
	stonith_api_delete(st);
	return T_END();
}
