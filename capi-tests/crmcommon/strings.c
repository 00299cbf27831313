/* Prints what the functions for booleans, scores, lengths of time, versions, users and the environment return. */
#define HAVE_GNUTLS_GNUTLS_H 1
#include "values.h"
#include <sys/stat.h>
#include <unistd.h>

static const char *const TEXTS[] = {
    NULL, "", " ", "0", "1", "2", "-1", "+5", "++5", " 7", "7 ", "12x", "x12", "007", "1.9", "true", "TRUE", "On", "yes", "Y", "false",
    "off", "No", "n", " true", "INFINITY", "+INFINITY", "-INFINITY", "infinity", "INF", "red", "Yellow", "GREEN", "999999", "1000000",
    "1000001", "-1000001", "2147483648", "-2147483649", "99999999999999999999", "-99999999999999999999", "5s", "5 sec", "5S", "1500ms",
    "3msec", "2500us", "2m", "2 min", "1h", "1hr", "1.5h", "5d", "5\n", "\t5\tms", "4294967", "4294968", "9223372036854775807ms", "P",
    "PT1M30S", "P1D", "P2DT1S", "P1W", "P1M", "P5", "PT5X", "PT-5S", "\xc3\xa4", "\xff\xfe",
};
static const int SCORES[] = { 0, 1, -1, 999999, -999999, 1000000, -1000000, 500000, INT_MAX / 2, INT_MIN / 2 };

static void texts(void)
{
    EACH(index, TEXTS) {
        const char *text = TEXTS[index];
        int boolean = 7, found = crm_str_to_boolean(text, &boolean);

        printf("[%s] boolean=%d,%d,%d", shown(text), crm_is_true(text), found, boolean);
        printf(" score=%d,%d,%d", char2score(text), pcmk_str_is_infinity(text), pcmk_str_is_minus_infinity(text));
        printf(" msec=%lld", crm_get_msec(text));
#ifdef PACEMAKER_3
        guint interval = 7;
        int score = 7;

        found = pcmk_parse_interval_spec(text, &interval);
        printf(" interval=%u,%d,%d", interval, found, pcmk_parse_interval_spec(text, NULL));
        found = pcmk_parse_score(text, &score, 2000000);
        printf(" parsed=%d,%d,%d", score, found, pcmk_parse_score(text, NULL, 0));
#else
        guint interval = crm_parse_interval_spec(text);

        printf(" interval=%u,%d", interval, interval == 0 ? errno : 0);
        long long number = crm_parse_ll(text, "42");
        printf(" number=%lld,%d", number, errno);
        number = crm_parse_int(text, NULL);
        printf(",%lld,%d", number, errno);
        if (text != NULL) {
            printf(" hash=%u,%u", g_str_hash_traditional(text), crm_strcase_hash(text));
        }
#endif
        take(crm_md5sum(text));
        puts("");
    }
    EACH(index, SCORES) {
        printf("score %s", pcmk_readable_score(SCORES[index]));
#ifndef PACEMAKER_3
        char buffer[10];

        take(score2char(SCORES[index]));
        printf(" %s", score2char_stack(SCORES[index], buffer, sizeof(buffer)));
        printf(" %s", crm_itoa_stack(SCORES[index], buffer, 5));
        EACH(other, SCORES) {
            printf(" %d", pcmk__add_scores(SCORES[index], SCORES[other]));
        }
#endif
        puts("");
    }
    take(crm_strdup_printf("%s %d %.2f %lld %c %d %d %5s", "formatted", -1, 2.5, 1LL << 40, 'x', 6, 7, "end"));
    puts("");
}

static void versions(void)
{
    const char *all[] = { NULL, "0", "3", "3.0", "3.0.9", "3.0.10", "3.1", "3.1.", "3.01.0", "3.16.1", "10" };

    EACH(one, all) {
        printf("version %s:", shown(all[one]));
        EACH(other, all) {
            printf(" %d", compare_version(all[one], all[other]));
        }
        puts("");
    }
}

static void host(void)
{
    const char *users[] = { "root", "hacluster", "nobody", "no such user", "" };
    const char *names[] = {
        NULL, "", "attrd", "cib", "crmd", "dc", "lrmd", "pacemakerd", "pengine", "tengine", "stonith-ng", "stonithd", "CIB", "sbd",
        "pacemaker-attrd", "pacemaker-based", "pacemaker-controld", "pacemaker-execd", "pacemaker-fenced", "pacemaker-remoted",
        "pacemaker-schedulerd",
    };
    char *one = crm_generate_uuid(), *other = crm_generate_uuid();
    uid_t user = 7;
    gid_t group = 7;
    int result = pcmk_daemon_user(&user, &group);

    printf("daemon user %d %d %d %d\n", result, user, group, pcmk_daemon_user(NULL, NULL));
    EACH(index, users) {
        result = crm_user_lookup(users[index], &user, &group);
        printf("user %s %d %d %d %d\n", users[index], result, user, group, crm_user_lookup(users[index], NULL, NULL));
    }
    EACH(index, names) {
        printf("daemon %s %d\n", shown(names[index]), crm_is_daemon_name(names[index]));
    }
    printf("uuid %d %d\n", g_uuid_string_is_valid(one), strcmp(one, other) != 0);
    free(one);
    free(other);
    for (int round = 0; round < 3; round++) {
        printf("promotion");
        take(pcmk_promotion_score_name(NULL));
        take(pcmk_promotion_score_name(""));
        take(pcmk_promotion_score_name("db"));
        puts("");
        setenv("OCF_RESOURCE_INSTANCE", round == 0 ? "own" : "", 1);
    }
    crm_gnutls_global_init();
    printf("SIGPIPE ignored %d\n", signal(SIGPIPE, SIG_DFL) == SIG_IGN);
}

#ifndef PACEMAKER_3
static void deprecated(void)
{
    const char *names[] = { "", "node", "Node", "node2", "NODE2", "node02", "node10", "node2a", "2", "10" };
    const char *pairs[] = { "a=b", "a=", "=b", "a", "", "a=b=c", "a b= c\nd", "a=\n" };
    char line[] = "one\ntwo\n\n", empty[] = "\n", folder[] = "/tmp/systole-path-XXXXXX", *path;
    GHashTable *table = crm_str_table_new(), *copy;
    GHashTableIter entries;
    gpointer key, value;
    struct stat status;

    EACH(one, names) {
        printf("name %s %d %d %d:", names[one], crm_str_eq(names[one], NULL, TRUE), crm_str_eq(NULL, names[one], FALSE),
               safe_str_neq(names[one], NULL));
        EACH(other, names) {
            const char *a = names[one], *b = names[other];

            printf(" %d,%d%d%d%d", pcmk_numeric_strcasecmp(a, b), crm_str_eq(a, b, TRUE), crm_str_eq(a, b, FALSE), safe_str_neq(a, b),
                   crm_strcase_equal(a, b));
        }
        puts("");
        g_hash_table_insert(table, strdup(names[one]), one == 0 ? NULL : crm_itoa(one));
    }
    printf("nulls %d %d %d\n", crm_str_eq(NULL, NULL, TRUE), safe_str_neq(NULL, NULL), crm_str_table_dup(NULL) == NULL);
    g_hash_table_insert(table, crm_meta_name("on-fail"), strdup("fence"));
    copy = crm_str_table_dup(table);
    g_hash_table_destroy(table);
    printf("meta %s %s\n", crm_meta_value(copy, "on-fail"), shown(crm_meta_value(copy, "other")));
    for (g_hash_table_iter_init(&entries, copy); g_hash_table_iter_next(&entries, &key, &value);) {
        printf("entry %s=%s\n", (char *) key, shown(value));
    }
    g_hash_table_destroy(copy);
    EACH(index, pairs) {
        char *name, *content;

        printf("pair %d", pcmk_scan_nvpair(pairs[index], &name, &content));
        take(name);
        take(content);
        puts("");
    }
    take(pcmk_format_nvpair("a", "5", "ms"));
    take(pcmk_format_nvpair("a", "", NULL));
    take(pcmk_format_named_time("at", 1720000000));
    take(pcmk_hostname());
    printf(" [%s] [%s] %s\n", crm_strip_trailing_newline(line), crm_strip_trailing_newline(empty), shown(crm_strip_trailing_newline(NULL)));

    path = crm_strdup_printf("%s/a/b", mkdtemp(folder));
    for (int round = 0; round < 2; round++) {
        crm_build_path(path, 0750);
    }
    for (int level = 0; level < 3; level++) {
        printf("folder %o\n", stat(path, &status) == 0 ? status.st_mode : 0);
        rmdir(path);
        *strrchr(path, '/') = '\0';
    }
    free(path);
}
#endif

/* With an argument, only prints the port for that setting: the reference reads it once. */
int main(int count, char **arguments)
{
    if (count > 1) {
        setenv("PCMK_remote_port", arguments[1], 1);
    }
    printf("port %d\n", crm_default_remote_port());
    if (count > 1) {
        return 0;
    }
    texts();
    versions();
    host();
#ifdef PACEMAKER_3
    pcmk_common_cleanup();
#else
    deprecated();
#endif
    return 0;
}
