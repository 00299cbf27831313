/* The reference returns null even for valid actions; Systole's library does not (the crate's DIFFERENCES.md). */
/* T_ONLY_2_1 */
#include "common.h"

int main(void)
{
	show("no name", services_action_create("", "start", 0, 1000));
	show("null", services_action_create(NULL, "start", 0, 1000));
	show("no action", services_action_create("script", "", 0, 1000));
	show("a null action", services_action_create("script", NULL, 0, 1000));
	return T_END();
}
