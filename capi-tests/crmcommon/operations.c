/* Prints what the functions for agents, keys and entries of operations return. */
/* T_STORED */
#include "values.h"
#include <crm/common/xml.h>
#ifdef PACEMAKER_3
#include <crm/common/xml_element.h>
#endif

#define UUID "8f6e2c1a-0000-4000-8000-123456789abc"

static const char *const CLASSES[] = { "ocf", "OCF", "lsb", "service", "systemd", "upstart", "nagios", "stonith", "alert", "other", "" };
static const char *const TASKS[] = {
    "start", "stop", "monitor", "Monitor", "promote", "demote", "reload", "reload-agent", "migrate_to", "migrate_from", "notify",
    "meta-data", "", NULL,
};

static void agents(void)
{
    const char *parts[] = { NULL, "", "x" };
    const char *names[] = {
        "ocf:heartbeat:Dummy", "OCF:a:b:c", "lsb:cron", "systemd:a:b", "stonith:fence_x", "ocf:Dummy", "ocf::Dummy", "ocf:a:", "lsb:",
        ":x", "cron", "",
    };
    const char *parameters[] = {
        NULL, "", "provides", "stonith-timeout", "pcmk_action_limit", "pcmk_delay_base", "pcmk_delay_max", "pcmk_host_argument",
        "pcmk_host_check", "pcmk_host_list", "pcmk_host_map", "pcmk_off_action", "pcmk_x_timeout", "pcmk__retries", "pcmk_a_b_action",
        "pcmk_", "pcmk_action", "port", "Provides",
    };

    printf("no class %u %d\n", pcmk_get_ra_caps(NULL), crm_op_needs_metadata(NULL, "start"));
    EACH(index, CLASSES) {
        printf("class %s %#x ", CLASSES[index], pcmk_get_ra_caps(CLASSES[index]));
        EACH(task, TASKS) {
            printf("%d", crm_op_needs_metadata(CLASSES[index], TASKS[task]));
        }
#ifndef PACEMAKER_3
        printf(" %d", crm_provider_required(CLASSES[index]));
#endif
        puts("");
    }
    for (int choice = 0; choice < 27; choice++) {
        take(crm_generate_ra_key(parts[choice / 9], parts[choice / 3 % 3], parts[choice % 3]));
    }
    puts("");
    EACH(index, names) {
        char *class, *provider, *type;
        int result = crm_parse_agent_spec(names[index], &class, &provider, &type);

        printf("agent %s %d", names[index], result);
        if (result == pcmk_ok) {
            take(class);
            take(provider);
            take(type);
        }
        puts("");
    }
    EACH(index, parameters) {
        printf("parameter %s %d\n", shown(parameters[index]), pcmk_stonith_param(parameters[index]));
    }
}

static void keys(void)
{
    const char *operations[] = {
        "web_start_0", "a_b_1", "my_web_server_monitor_10000", "web:1_last_0", "web_last_failure_0", "vm_migrate_to_0",
        "my_vm_migrate_from_0", "db_pre_notify_start_0", "my_db_post_notify_promote_0",
        "db_notify_0", "web_monitor_4294967295", "web_reload-agent_0", "web_start", "web",
#ifdef PACEMAKER_3
        "vm_pre_notify_migrate_to_0", "db_confirmed-pre_notify_stop_0", "db_confirmed-post_notify_start_0", "", NULL,
#endif
    };
    const char *transitions[] = {
        "3:12:7:" UUID, "-1:-1:0:" UUID "more", "1:2:3:short                               ", "1:2:3:", "1:2:" UUID, "a:2:3:x", "",
    };
    const char *results[] = { "0:7;", "-1:193;", "0;", "x:0;", "" };

    EACH(index, operations) {
        char *resource, *task;
        guint interval = 7;

        printf("key %s %d", shown(operations[index]), parse_op_key(operations[index], &resource, &task, &interval));
        take(resource);
        take(task);
        printf(" %u %d\n", interval, parse_op_key(operations[index], NULL, NULL, NULL));
    }
    EACH(index, transitions) {
        lrmd_event_data_t event = { .user_data = transitions[index] };
        int transition = 9, action = 9, expected = 9;
        char *uuid;

        printf("transition %s %d", transitions[index], decode_transition_key(transitions[index], &uuid, &transition, &action, &expected));
        take(uuid);
        printf(" %d %d %d %d\n", transition, action, expected, rsc_op_expected_rc(&event));
        EACH(result, results) {
            char *magic = g_strconcat(results[result], transitions[index], NULL);
            int status = 9, code = 9;

            uuid = NULL;
            printf("  magic %s %d", magic, decode_transition_magic(magic, &uuid, &transition, &action, &status, &code, &expected));
            take(uuid);
            printf(" %d %d %d %d %d", transition, action, status, code, expected);
            printf(" %d\n", decode_transition_magic(magic, NULL, NULL, NULL, NULL, NULL, NULL));
            g_free(magic);
        }
    }
    for (int status = PCMK_EXEC_UNKNOWN; status <= PCMK_EXEC_MAX; status++) {
        lrmd_event_data_t event = { .op_status = status, .rc = 7 };

        printf("failed %d: %d %d %d\n", status, did_rsc_op_fail(&event, 7), did_rsc_op_fail(&event, 0), rsc_op_expected_rc(&event));
    }
    printf("no event %d\n", rsc_op_expected_rc(NULL));
}

static void show_element(const xmlNode *element)
{
    printf("element %s", element->name);
    for (const xmlAttr *attribute = element->properties; attribute != NULL; attribute = attribute->next) {
        printf(" %s=%s", attribute->name, attribute->children->content);
    }
    puts("");
}

static void elements(void)
{
    const char *intervals[] = { NULL, "0", "10", "x", "-5" }, *numbers[] = { NULL, "0", "2", "5", "7", "x" };
    xmlNode *top = crm_create_op_xml(NULL, "web:1#a b", "monitor", "10s", "20s");
    xmlNode *entry = crm_create_op_xml(top, "1web", "start", "0", NULL);

    show_element(top);
    show_element(top->children);
    EACH(task, TASKS) {
        printf("probe %s %d %d\n", shown(TASKS[task]), pcmk_is_probe(TASKS[task], 0), pcmk_is_probe(TASKS[task], 1));
    }
    printf("no operation %d %d\n", pcmk_xe_is_probe(entry), pcmk_xe_mask_probe_failure(entry));
    crm_xml_add(entry, "operation", "monitor");
    xmlUnsetProp(entry, BAD_CAST "interval");
    EACH(interval, intervals) {
        crm_xml_add(entry, "interval", intervals[interval]);
        printf("entry %s %d ", shown(intervals[interval]), pcmk_xe_is_probe(entry));
        EACH(status, numbers) {
            crm_xml_add(entry, "op-status", numbers[status]);
            EACH(code, numbers) {
                crm_xml_add(entry, "rc-code", numbers[code]);
                printf("%d", pcmk_xe_mask_probe_failure(entry));
            }
        }
        puts("");
    }
    free_xml(top);
}

int main(void)
{
    agents();
    keys();
    elements();
    return 0;
}
