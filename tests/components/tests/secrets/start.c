/* Has the executor start a resource with two secrets, and prints the exit reason. */
#include <crm/lrmd.h>
#include <stdio.h>
#include <stdlib.h>

static void on_event(lrmd_event_data_t *event)
{
    if (event->type == lrmd_event_exec_complete) {
        puts(event->exit_reason);
        exit(0);
    }
}

int main(void)
{
    lrmd_t *executor = lrmd_api_new();
    lrmd_key_value_t *parameters = lrmd_key_value_add(NULL, "login", "lrm://");

    parameters = lrmd_key_value_add(parameters, "url", "db://app:Zq-url@db");
    executor->cmds->set_callback(executor, on_event);
    executor->cmds->connect(executor, "start", NULL);
    executor->cmds->register_rsc(executor, "power", "ocf", "pacemaker", "Dummy", 0);
    executor->cmds->exec(executor, "power", "start", NULL, 0, 60000, 0, 0, parameters);
    g_main_loop_run(g_main_loop_new(NULL, FALSE));
}
