/* Evaluates rules and sets of pairs with each function that a generation has for them, and converts names. */
/* T_STORED */
#include <crm/common/xml.h>
#include <crm/pengine/rules.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ATTRIBUTE(rest) "<expression id='e' " rest "/>"
#define DATE(rest) "<date_expression id='d' " rest "/>"
#define SPEC(rest) "<date_expression id='d' operation='date_spec'><date_spec id='s' " rest "/></date_expression>"
#define LASTING(rest) "<date_expression id='d' start='2024-05-01 00:00:00Z'><duration id='l' " rest "/></date_expression>"
#define YES ATTRIBUTE("attribute='site' operation='defined'")
#define NO ATTRIBUTE("attribute='none' operation='defined'")

/* Each becomes the only part of a rule. */
static const char *const parts[] = {
    YES, NO,
    ATTRIBUTE("attribute='site' operation='eq' value='BERLIN'"),
    ATTRIBUTE("attribute='site' operation='ne' value='rome'"),
    ATTRIBUTE("attribute='none' operation='ne' value='rome'"),
    ATTRIBUTE("attribute='none' operation='not_defined'"),
    ATTRIBUTE("attribute='none' operation='eq'"),
    ATTRIBUTE("attribute='empty' operation='eq' value=''"),
    ATTRIBUTE("attribute='site' operation='defined' value='x'"),
    ATTRIBUTE("attribute='site' operation='like' value='x'"),
    ATTRIBUTE("attribute='site'"),
    ATTRIBUTE("operation='not_defined'"),
    ATTRIBUTE("attribute='#uname' operation='eq' value='n1'"),
    ATTRIBUTE("attribute='cpus' operation='gt' value='9'"),
    ATTRIBUTE("attribute='cpus' operation='gt' value='9' type='string'"),
    ATTRIBUTE("attribute='cpus' operation='lte' value='10.5'"),
    ATTRIBUTE("attribute='cpus' operation='gte' value='9.20' type='version'"),
    ATTRIBUTE("attribute='cpus' operation='eq' value='3' type='colour'"),
    ATTRIBUTE("attribute='load-%1' operation='eq' value='high'"),
    ATTRIBUTE("attribute='site' operation='eq' value='place' value-source='param'"),
    ATTRIBUTE("attribute='cpus' operation='eq' value='needs' value-source='meta'"),
    ATTRIBUTE("attribute='none' operation='eq' value='none' value-source='meta'"),
    ATTRIBUTE("attribute='site' operation='eq' value='berlin' value-source='other'"),
    ATTRIBUTE("attribute='#role' operation='eq' value='Master'"),
    ATTRIBUTE("attribute='#role' operation='ne' value='Promoted'"),
    ATTRIBUTE("attribute='#role' operation='defined'"),
    ATTRIBUTE("attribute='#role' operation='not_defined'"),
    "<expression attribute='site' operation='defined'/>",
    DATE("operation='gt' start='2024-05-06 12:29:59 +02:00'"),
    DATE("operation='gt' start='2024-05-06 10:30:00Z'"),
    DATE("operation='lt' end='2024-06-01 01:00:00 -05:00'"),
    DATE("operation='lt' end='2024-05-06 10:30:00Z'"),
    DATE("operation='in_range' start='2024-05-01' end='2024-05-07'"),
    DATE("start='2025-001'"),
    DATE("end='2024-W10-1'"),
    DATE("start='never' end='2030-01-01'"),
    DATE("operation='gt'"),
    DATE("operation='date_spec'"),
    DATE("operation='soon' start='2020-01-01'"),
    LASTING("weeks='1'"), LASTING("days='2' hours='3'"), LASTING("months='1' days='x'"),
    SPEC("hours='9-12' weekdays='1-5'"), SPEC("hours='10'"), SPEC("years='2025-'"), SPEC("months='-5' monthdays='6'"),
    SPEC("hours='noon'"), SPEC("moon='3'"),
    "<rsc_expression id='r' class='ocf' provider='heartbeat' type='IPaddr2'/>",
    "<rsc_expression id='r' class='ocf'/>",
    "<rsc_expression id='r' provider='heartbeat' type='Dummy'/>",
    "<rsc_expression id='r'/>",
    "<op_expression id='o' name='monitor'/>",
    "<op_expression id='o' name='monitor' interval='10s'/>",
    "<op_expression id='o' name='monitor' interval='PT1M'/>",
    "<op_expression id='o' name='start'/>",
    "<rule id='n' boolean-op='or'>" NO YES "</rule>",
    "<rule id='n' boolean-op='and'>" YES NO "</rule>",
    "<rule id='n' boolean-op='xor'>" YES "</rule>",
    "<rule id='n' boolean-op='or'/>",
    "<rule>" YES "</rule>",
    "<rule id-ref='shared'/>",
    "<rule id-ref='missing'/>",
    "<other id='x'/>",
};

#define PAIR(name, value) "<nvpair id='" name "-" value "' name='" name "' value='" value "'/>"

static const char sets[] =
    "<top><set id='elsewhere' score='7'>" PAIR("far", "1") "</set><owner>"
    "<set id='low' score='1'>" PAIR("a", "low") PAIR("b", "low") PAIR("b", "again") "</set>"
    "<set id='high' score='INFINITY'>" PAIR("a", "high") PAIR("known", "high") "</set>"
    "<set id='equal' score='1'>" PAIR("b", "equal") PAIR("gone", "#default") "<nvpair id='n' name='valueless'/></set>"
    "<set id='first'>" PAIR("a", "first") "<nvpair id-ref='far-1'/></set>"
    "<set id='false' score='9'><rule id='no'>" NO "</rule>" PAIR("c", "no") "</set>"
    "<set id='timed' score='2'><rule id='soon'>" DATE("operation='lt' end='2024-07-01'") "</rule>" PAIR("c", "timed") "</set>"
    "<set id='local' score='3'><rule id='yes'>" YES "</rule>" PAIR("d", "local") "</set>"
    "<set id='old'><attributes>" PAIR("e", "old") "</attributes></set>"
    "<set id-ref='elsewhere'/><another id='another'>" PAIR("f", "another") "</another></owner></top>";

static GHashTable *node;
static crm_time_t *now;
static regmatch_t matches[10] = { { 0, 4 }, { 3, 4 }, { -1, -1 } };
static pe_re_match_data_t pattern = { "db-7", 3, matches };
static pe_match_data_t location = { &pattern, NULL, NULL };
static pe_rsc_eval_data_t agent = { "ocf", "heartbeat", "IPaddr2" };
static pe_op_eval_data_t operation = { "monitor", 10000 };

/* Creates a table from a list of names and values that ends with NULL. */
static GHashTable *
table_of(const char *const *texts)
{
    GHashTable *table = g_hash_table_new_full(g_str_hash, g_str_equal, free, free);

    for (; *texts != NULL; texts += 2) {
        g_hash_table_insert(table, strdup(texts[0]), strdup(texts[1]));
    }
    return table;
}

#define TABLE(...) table_of((const char *const[]) { __VA_ARGS__, NULL })

static xmlNode *
parse(const char *text)
{
    xmlDoc *document = xmlReadDoc((const xmlChar *) text, NULL, NULL, 0);
    xmlNode *copy = copy_xml(xmlDocGetRootElement(document));

    xmlFreeDoc(document);
    return copy;
}

/* Prints and frees a time. */
static void
print_change(crm_time_t *change)
{
    char *text = NULL;

    if (crm_time_is_defined(change)) {
        text = crm_time_as_string(change, crm_time_log_date | crm_time_log_timeofday | crm_time_log_with_timezone);
    }
    printf(" [%s]", (text == NULL) ? "" : text);
    free(text);
    crm_time_free(change);
}

#ifdef PACEMAKER_3

static void
evaluate(xmlNode *block, xmlNode *rule, xmlNode *part)
{
    const pcmk_rule_input_t nothing = { NULL };
    const pcmk_rule_input_t all = {
        now, agent.standard, agent.provider, agent.agent, operation.op_name, operation.interval, node, location.params,
        location.meta, pattern.string, matches, pattern.nregs,
    };
    crm_time_t *change = crm_time_new_undefined();

    printf(" %d %d", pcmk_evaluate_rule(rule, &all, change), pcmk_evaluate_rule(rule, &nothing, NULL));
    print_change(change);
    if (strcmp((const char *) part->name, "rule") == 0) {
        printf(" %d", pcmk_evaluate_rule(part, &all, NULL));
    }
}

static void
convert_names(void)
{
    static const char *const names[] = { "Stopped", "started", "Slave", "Unpromoted", "MASTER", "Promoted", "Unknown", "", NULL };
    const pcmk_rule_input_t nothing = { NULL };
    xmlNode *rule = parse("<rule id='r'/>");

    for (int i = 0; i < G_N_ELEMENTS(names); i++) {
        printf("role %d: %s %d\n", i, pcmk_role_text(i), pcmk_parse_role(names[i]));
    }
    printf("null: %d %d %d\n", pcmk_evaluate_rule(NULL, &nothing, NULL), pcmk_evaluate_rule(rule, NULL, NULL),
           test_rule(NULL, node, 0, now));
    free_xml(rule);
}

#else

static void
evaluate(xmlNode *block, xmlNode *rule, xmlNode *part)
{
    pe_rule_eval_data_t all = { node, RSC_ROLE_PROMOTED, now, &location, &agent, &operation };
    pe_rule_eval_data_t little = { .now = now };
    crm_time_t *change = crm_time_new_undefined(), *early = crm_time_new("2024-05-20 00:00:00Z");

    errno = 0; /* the reference rejects an op_expression without an interval otherwise */
    printf(" type=%d %d", find_expression_type(part), pe_eval_subexpr(part, &all, change));
    print_change(change);
    printf(" %d%d", pe_eval_expr(rule, &all, early), pe_eval_expr(rule, &little, NULL));
    print_change(early);
    printf(" %d%d%d", pe_eval_rules(block, &all, NULL), pe_evaluate_rules(block, node, now, NULL), test_ruleset(block, node, now));
    for (int role = RSC_ROLE_UNKNOWN; role < RSC_ROLE_MAX; role++) {
        printf(" %d%d%d", pe_test_rule(rule, node, role, now, NULL, &location), pe_test_rule_re(rule, node, role, now, &pattern),
               pe_test_rule_full(rule, node, role, now, NULL));
        printf("%d%d%d%d", pe_test_expression(part, node, role, now, NULL, &location), test_expression(part, node, role, now),
               pe_test_expression_re(part, node, role, now, &pattern), pe_test_expression_full(part, node, role, now, &location));
    }
}

static void
convert_names(void)
{
    static const char *const words[] = {
        "Stopped", "started", "Slave", "Unpromoted", "MASTER", "promoted", "Unknown", "start", "RUNNING", "monitor", "notify",
        "notified", "demote", "demoted", "do_shutdown", "stonith", "cancel", "",
    };
    static const char *const templates[] = { "plain", "load-%1", "%0%1", "%2", "100%", "%%1", "", NULL };
    static const char *const options[] = { "no-quorum-policy", "Stonith-Enabled", "batch-limit", "stonith-timeout", "other" };
    GHashTable *set = TABLE("no-quorum-policy", "freeze", "stonith-enabled", "perhaps", "other", "1");
    pe_rule_eval_data_t little = { .now = now };

    for (int i = 0; i < G_N_ELEMENTS(words); i++) {
        printf("names %d: %s %s %s %d %d\n", i, task2text(i), (i < RSC_ROLE_MAX) ? role2text(i) : "", fail2text(i),
               text2task(words[i]), text2role(words[i]));
    }
    for (int i = 0; i < G_N_ELEMENTS(templates); i++) {
        char *text = pe_expand_re_matches(templates[i], &pattern);

        printf("expanded %d: %s\n", i, (text == NULL) ? "null" : text);
        free(text);
    }
    for (int i = 0; i < G_N_ELEMENTS(options); i++) {
        const char *fallback = pe_pref(NULL, options[i]), *value = pe_pref(set, options[i]);

        printf("option %s: %s %s %u\n", options[i], (fallback == NULL) ? "null" : fallback, (value == NULL) ? "null" : value,
               g_hash_table_size(set));
    }
    printf("null: %d %d %d %d %d %d\n", find_expression_type(NULL), pe_eval_rules(NULL, &little, NULL),
           pe_eval_expr(NULL, &little, NULL), pe_eval_subexpr(NULL, &little, NULL), pe_expand_re_matches("a", NULL) != NULL,
           text2task(NULL));
    g_hash_table_destroy(set);
}

#endif

/* Prints and frees a table. */
static void
print_values(GHashTable *table)
{
    GList *keys = g_list_sort(g_hash_table_get_keys(table), (GCompareFunc) strcmp);

    for (GList *key = keys; key != NULL; key = key->next) {
        printf(" %s=%s", (char *) key->data, (char *) g_hash_table_lookup(table, key->data));
    }
    printf("\n");
    g_list_free(keys);
    g_hash_table_destroy(table);
}

static void
merge_sets(void)
{
    xmlNode *top = parse(sets), *owner = top->last;
    pe_rule_eval_data_t data = { .now = now };

    for (int i = 0; i < 8; i++) {
        const char *name = (i & 1) ? NULL : "set", *first = (i & 2) ? "first" : NULL;
        GHashTable *table = TABLE("known", "mine", "gone", "mine");
        crm_time_t *change = crm_time_new_undefined();

        pe_unpack_nvpairs(top, owner, name, node, table, first, i & 4, now, change);
        printf("sets %d:", i);
        print_change(change);
        print_values(table);
        table = TABLE("known", "mine");
        pe_eval_nvpairs(NULL, owner, name, &data, table, first, i & 4, NULL);
        pe_eval_nvpairs(NULL, NULL, name, &data, table, first, i & 4, NULL);
        print_values(table);
#ifndef PACEMAKER_3
        xmlNode *copy = copy_xml(owner);

        table = TABLE("known", "mine");
        unpack_instance_attributes(top, copy, name, node, table, first, i & 4, now);
        print_values(table);
        free_xml(copy);
#endif
    }
    free_xml(top);
}

int
main(void)
{
    crm_log_preinit("rules", 0, NULL);
    node = TABLE("#uname", "n1", "site", "berlin", "cpus", "10", "load-7", "high", "empty", "");
    location.params = TABLE("place", "berlin");
    location.meta = TABLE("needs", "10");
    now = crm_time_new("2024-05-06 12:30:00 +02:00");
    for (int i = 0; i < G_N_ELEMENTS(parts); i++) {
        char *text = g_strdup_printf("<top><rule id='shared'>" YES "</rule><block><rule id='own'>%s</rule></block></top>", parts[i]);
        xmlNode *top = parse(text), *rule = top->last->children;

        printf("%s: %d", parts[i], test_rule(rule, node, 0, now));
        evaluate(top->last, rule, rule->children);
        printf("\n");
        free_xml(top);
        g_free(text);
    }
    merge_sets();
    convert_names();
    crm_time_free(now);
    g_hash_table_destroy(location.meta);
    g_hash_table_destroy(location.params);
    g_hash_table_destroy(node);
    return 0;
}
