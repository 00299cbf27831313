/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libcrmcommon: times, durations and periods of ISO 8601.
 *
 * The caller frees new objects with crm_time_free(). Functions that create one return NULL and set errno to EINVAL if an argument is
 * invalid. The last supported year is 9999.
 */
#ifndef PACEMAKER_CRM_COMMON_ISO8601_H_DEFINED
#define PACEMAKER_CRM_COMMON_ISO8601_H_DEFINED

#include <ctype.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A date with a time of day and an offset from UTC, or a duration, or undefined. */
typedef struct crm_time_s crm_time_t;

/* A period. `diff` is NULL unless its text has a duration. */
typedef struct crm_time_period_s {
	crm_time_t *start;
	crm_time_t *end;
	crm_time_t *diff;
} crm_time_period_t;

/* Flags for the parts of a text. Times without their zone are converted to UTC. */
#define crm_time_log_date 0x001
#define crm_time_log_timeofday 0x002
#define crm_time_log_with_timezone 0x004

/* Flags for other forms: "1 day 5 seconds", "2027-060", "2027-W09-1", seconds since the year 1, and since 1970. */
#define crm_time_log_duration 0x008
#define crm_time_ordinal 0x010
#define crm_time_weeks 0x020
#define crm_time_seconds 0x100
#define crm_time_epoch 0x200

/* Flag for six decimals after the seconds. */
#define crm_time_usecs 0x400

/*
 * Parses a time such as "2027-03-01 12:00:00 +01:00", "2027-060", "2027-W09-1T12:00Z" or "epoch". NULL is now. A time without a
 * date is today, a time without an offset is local, and a date without a time is in UTC.
 */
crm_time_t *crm_time_new(const char *string);

/* Parses a duration such as "P1Y2M3DT4H5M6S". */
crm_time_t *crm_time_parse_duration(const char *duration_str);

/* Creates an object for crm_time_set() or crm_time_set_timet(). */
crm_time_t *crm_time_new_undefined(void);

/* Creates a copy. That of NULL is undefined. */
crm_time_t *pcmk_copy_time(const crm_time_t *source);

/* Frees an object. Does nothing for NULL. */
void crm_time_free(crm_time_t *dt);

/* Parse and free a period: START/END, START/DURATION, DURATION/END, or a duration from now. */
crm_time_period_t *crm_time_parse_period(const char *period_str);
void crm_time_free_period(crm_time_period_t *period);

/* Overwrite an object with another one, or with the local time for seconds since 1970. */
void crm_time_set(crm_time_t *target, const crm_time_t *source);
void crm_time_set_timet(crm_time_t *target, const time_t *source);

/* Return whether an object has a value, and whether that has a valid day of the year and time of day. */
bool crm_time_is_defined(const crm_time_t *t);
bool crm_time_check(const crm_time_t *dt);

/* Returns a text for free(3). */
char *crm_time_as_string(const crm_time_t *dt, int flags);

/* Log that text after an optional prefix. The level LOG_STDOUT prints it. */
void crm_time_log_alias(
	int log_level,
	const char *file,
	const char *function,
	int line,
	const char *prefix,
	const crm_time_t *date_time,
	int flags);
#define crm_time_log(level, prefix, dt, flags) \
	crm_time_log_alias((level), __FILE__, __func__, __LINE__, (prefix), (dt), (flags))

/* Returns -1, 0 or 1 if `a` is before, at or after `b`. NULL is before any time. */
int crm_time_compare(const crm_time_t *a, const crm_time_t *b);

/* Store parts of a time in its own zone, and return whether they exist. The offset has no sign. Monday is day 1 of a week. */
int crm_time_get_timeofday(const crm_time_t *dt, uint32_t *h, uint32_t *m, uint32_t *s);
int crm_time_get_timezone(const crm_time_t *dt, uint32_t *h, uint32_t *m);
int crm_time_get_gregorian(const crm_time_t *dt, uint32_t *y, uint32_t *m, uint32_t *d);
int crm_time_get_ordinal(const crm_time_t *dt, uint32_t *y, uint32_t *d);
int crm_time_get_isoweek(const crm_time_t *dt, uint32_t *y, uint32_t *w, uint32_t *d);

/* Return the seconds since the year 1, and since 1970. Of a duration, the first day and the first year do not count. */
long long crm_time_get_seconds(const crm_time_t *dt);
long long crm_time_get_seconds_since_epoch(const crm_time_t *dt);

/* Create the time that is the duration `value` after or before `dt`. */
crm_time_t *crm_time_add(const crm_time_t *dt, const crm_time_t *value);
crm_time_t *crm_time_subtract(const crm_time_t *dt, const crm_time_t *value);

/* Creates the duration from `value` to `dt`. */
crm_time_t *crm_time_calculate_duration(const crm_time_t *dt, const crm_time_t *value);

/* Move a time. After months, a missing day becomes the month's last one. After years, the day keeps its number in the year. */
void crm_time_add_seconds(crm_time_t *dt, int value);
void crm_time_add_minutes(crm_time_t *dt, int value);
void crm_time_add_hours(crm_time_t *dt, int value);
void crm_time_add_days(crm_time_t *dt, int value);
void crm_time_add_weeks(crm_time_t *dt, int value);
void crm_time_add_months(crm_time_t *dt, int value);
void crm_time_add_years(crm_time_t *dt, int value);

/* Facts of the calendar. Monday and January are 1. An invalid month has 0 days. */
int crm_time_january1_weekday(int year);
int crm_time_weeks_in_year(int year);
int crm_time_days_in_month(int month, int year);
bool crm_time_leapyear(int year);

#ifdef __cplusplus
}
#endif

#endif
