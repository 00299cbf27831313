/* Names of states and actions. */
#include "common.h"

int main(void)
{
	for (int i = -1; i < 6; i++)
		puts(stonith_op_state_str(i));
	printf("%s %s %s %s %s\n", stonith_action_str(NULL), stonith_action_str("on"), stonith_action_str("off"),
	       stonith_action_str("reboot"), stonith_action_str("x"));
	return T_END();
}
