/* Prints what the functions for times, durations and periods return. With an argument, prints where the reference is wrong. */
/* T_STORED */
#include "values.h"
#include <crm/common/iso8601.h>

#define FULL (crm_time_log_date | crm_time_log_timeofday | crm_time_log_with_timezone)

static const char *const TIMES[] = {
    "2005-05-01", "20050501", "2005-121", "2005-W17-7", "2009-W01-1", "2009-W53-7", "epoch", "EPOCH ", "2024-02-29 12:30:45",
    "2024-01-31T23:59:58Z", "2023-12-31 24:00:00Z", "2022-12-31 23:30:00 -05:30", "2021-01-01 00:15 +01:00", "2000-03-01T101112 +02",
    "1969-07-20 20:17Z", "1900-02-28", "2038-01-19 03:14:08Z",
};
static const char *const INVALID[] = {
    "", "junk", "2023-02-29", "2023-13-01", "2023-366", "2023-W53-1", "2023-W01-8", "2023-01-01 25:00", "2023-01-01 10:60",
    "2023-01-01 10:00 +25:00", "epochs",
};
static const char *const DURATIONS[] = {
    "P1Y", "P1M", "P13M", "P2W", "P1D", "P400D", "PT1S", "PT59S", "PT1H", "PT36H", "PT90S", "P2Y3M4DT5H6M7S", "P-1M", "PT-90M", "P1D/x",
};

static void show(const char *label, const crm_time_t *time)
{
    printf("%s", label);
    take(crm_time_as_string(time, FULL));
    puts("");
}

/* Prints a new time, and frees it. */
static void take_time(crm_time_t *time, int flags)
{
    take(crm_time_as_string(time, flags));
    crm_time_free(time);
}

static void parts(const crm_time_t *time)
{
    uint32_t part[11];
    int found = crm_time_get_gregorian(time, part, part + 1, part + 2) + crm_time_get_ordinal(time, part + 3, part + 4)
                + crm_time_get_isoweek(time, part + 5, part + 6, part + 7) + crm_time_get_timeofday(time, part + 8, part + 9, part + 10);

    printf("  parts %d %d %d:", found, crm_time_is_defined(time), crm_time_check(time));
    EACH(index, part) {
        printf(" %u", part[index]);
    }
    printf(" %lld %lld\n  forms", crm_time_get_seconds(time), crm_time_get_seconds_since_epoch(time));
    for (int flags = 0; flags < 0x40; flags++) {
        if (!(flags & crm_time_log_duration)) {
            take(crm_time_as_string(time, flags));
        }
    }
    take(crm_time_as_string(time, crm_time_seconds));
    take(crm_time_as_string(time, crm_time_epoch | FULL));
    take(crm_time_as_string(time, 0x400 | FULL));
    take(crm_time_as_string(time, 0x400 | crm_time_epoch));
    puts("");
}

static void arithmetic(const crm_time_t *time)
{
    void (*const adders[])(crm_time_t *, int) = {
        crm_time_add_seconds, crm_time_add_minutes, crm_time_add_hours, crm_time_add_days, crm_time_add_weeks, crm_time_add_months,
        crm_time_add_years,
    };
    const int counts[] = { 0, 4, -4, 40, -400, 1200 };

    EACH(adder, adders) {
        printf("  add %zu", adder);
        EACH(count, counts) {
            crm_time_t *copy = pcmk_copy_time(time);

            adders[adder](copy, counts[count]);
            take_time(copy, FULL);
        }
        puts("");
    }
    EACH(index, DURATIONS) {
        crm_time_t *duration = crm_time_parse_duration(DURATIONS[index]);

        printf("  with %s", DURATIONS[index]);
        take_time(crm_time_add(time, duration), FULL);
        take_time(crm_time_subtract(time, duration), FULL);
        crm_time_free(duration);
        puts("");
    }
    printf("  order %d %d", crm_time_compare(time, NULL), crm_time_compare(NULL, time));
    EACH(index, TIMES) {
        crm_time_t *other = crm_time_new(TIMES[index]);

        printf(" %d", crm_time_compare(time, other));
        crm_time_free(other);
    }
    puts("");
}

static void durations(void)
{
    const char *invalid[] = { NULL, "", "P", "P ", "1D", "P1", "P1X", "PD" };
    const char *empty[] = { "PT", "PT0S", "P0D" };

    EACH(index, DURATIONS) {
        crm_time_t *duration = crm_time_parse_duration(DURATIONS[index]);
        uint32_t hours, minutes, seconds;

        crm_time_get_timeofday(duration, &hours, &minutes, &seconds);
        printf("duration %s %lld %d %u:%u:%u", DURATIONS[index], crm_time_get_seconds(duration), crm_time_check(duration), hours, minutes, seconds);
        take(crm_time_as_string(duration, crm_time_log_duration | 0x400));
        take_time(duration, crm_time_log_duration);
        puts("");
    }
    EACH(index, invalid) {
        crm_time_t *duration = crm_time_parse_duration(invalid[index]);

        printf("invalid duration %s %d %d\n", shown(invalid[index]), errno, duration == NULL);
    }
    EACH(index, empty) {
        crm_time_t *duration = crm_time_parse_duration(empty[index]);
        crm_time_period_t *period = crm_time_parse_period(empty[index]);

        printf("empty duration %s %d %d\n", empty[index], duration == NULL, period == NULL);
        crm_time_free(duration);
        crm_time_free_period(period);
    }
}

static void periods(void)
{
    const char *texts[] = {
        "2024-01-31/2024-03-01", "2024-01-31T10:00Z/P1M", "P1DT1H/2024-03-01 12:00 +01:00", "epoch/P1Y", "2024-01-31", "P1D/P1D",
        "2024-01-31/junk", "junk/P1D", "", NULL,
    };
    crm_time_period_t *period = crm_time_parse_period("PT2H");

    printf("from now %lld\n", crm_time_get_seconds(period->end) - crm_time_get_seconds(period->start));
    crm_time_free_period(period);
    EACH(index, texts) {
        period = crm_time_parse_period(texts[index]);
        printf("period %s %d", shown(texts[index]), period == NULL ? errno : 0);
        if (period != NULL) {
            take(crm_time_as_string(period->start, FULL));
            take(crm_time_as_string(period->end, FULL));
            take(crm_time_as_string(period->diff, crm_time_log_duration));
        }
        puts("");
        crm_time_free_period(period);
    }
}

static void objects(void)
{
    const time_t moments[] = { 0, -86401, 1711846799, 1711846800, 4102444800 };
    time_t before = time(NULL);
    crm_time_t *now = crm_time_new(NULL), *object = crm_time_new_undefined(), *today = crm_time_new("T01:30 +01:30");
    uint32_t hours, minutes;

    printf("now %d\n", before <= crm_time_get_seconds_since_epoch(now) && crm_time_get_seconds_since_epoch(now) <= time(NULL));
    printf("undefined %d %d %d", crm_time_is_defined(object), crm_time_check(object), crm_time_is_defined(NULL));
    printf(" %d %lld %lld\n", crm_time_compare(NULL, NULL), crm_time_get_seconds(NULL), crm_time_get_seconds_since_epoch(NULL));
    printf("without %d %d %d\n", !crm_time_add(now, NULL), !crm_time_subtract(NULL, now), !crm_time_calculate_duration(now, NULL));
    show("nothing", object);
    show("null", NULL);
    crm_time_set(object, today);
    crm_time_get_timezone(object, &hours, &minutes);
    printf("zone %u:%u\n", hours, minutes);
    EACH(index, moments) {
        crm_time_set_timet(object, &moments[index]);
        crm_time_log(LOG_STDOUT, index == 0 ? NULL : "local", object, FULL);
        crm_time_log(LOG_NEVER, "never", object, FULL);
        crm_time_log(LOG_DEBUG, "hidden", object, FULL);
    }
    crm_time_free(now);
    crm_time_free(object);
    crm_time_free(today);
    crm_time_free(NULL);
}

static void between(const char *from, const char *to)
{
    crm_time_t *start = crm_time_new(from), *end = crm_time_new(to);

    printf("between");
    take_time(crm_time_calculate_duration(end, start), crm_time_log_duration);
    puts("");
    crm_time_free(start);
    crm_time_free(end);
}

int main(int count, char **arguments)
{
    if (count > 1) {
        crm_time_t *time = crm_time_new("2024-01-01 12:00 -03:30");
        uint32_t hours, minutes;

        crm_time_get_timezone(time, &hours, &minutes);
        printf("zone %u:%u\n", hours, minutes);
        crm_time_free(time);
        between("2023-12-01", "2024-03-01");
        return 0;
    }
    EACH(index, TIMES) {
        crm_time_t *time = crm_time_new(TIMES[index]);

        show(TIMES[index], time);
        parts(time);
        arithmetic(time);
        crm_time_free(time);
    }
    EACH(index, INVALID) {
        crm_time_t *time = crm_time_new(INVALID[index]);

        printf("invalid %s %d %d\n", INVALID[index], errno, time == NULL);
    }
    durations();
    periods();
    objects();
    between("2021-02-01 10:00 +01:00", "2023-03-05 11:30:05Z");
    between("2021-02-01 10:00Z", "2022-03-05 09:00Z");
    for (int year = 1; year < 12000; year += year < 2100 && year > 1990 ? 1 : 99) {
        printf("year %d %d %d %d:", year, crm_time_leapyear(year), crm_time_january1_weekday(year), crm_time_weeks_in_year(year));
        for (int month = 0; month <= 13; month++) {
            printf(" %d", crm_time_days_in_month(month, year));
        }
        puts("");
    }
    printf("year 0: %d\n", crm_time_days_in_month(2, 0));
    return 0;
}
