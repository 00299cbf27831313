/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Deprecated names, included by crm/common/util.h unless PCMK_ALLOW_DEPRECATED is 0. New programs do not need them.
 *
 * The caller frees results of the type `char *` with free(3).
 */
#ifndef PACEMAKER_CRM_COMMON_UTIL_COMPAT_H_DEFINED
#define PACEMAKER_CRM_COMMON_UTIL_COMPAT_H_DEFINED

#include <glib.h>

#include <crm/common/util.h>

#ifdef __cplusplus
extern "C" {
#endif

#define crm_get_interval crm_parse_interval_spec

/* Return whether all, any or none of the bits are set. */
static inline gboolean is_set(long long word, long long bit)
{
	return (bit & ~word) == 0;
}

static inline gboolean is_set_any(long long word, long long bit)
{
	return pcmk_any_flags_set((uint64_t) word, (uint64_t) bit);
}

static inline gboolean is_not_set(long long word, long long bit)
{
	return !is_set_any(word, bit);
}

/* Compare strings, without regard to case unless `use_case`. NULL is only equal to NULL. */
gboolean crm_str_eq(const char *a, const char *b, gboolean use_case);
gboolean safe_str_neq(const char *a, const char *b);
#define safe_str_eq(a, b) crm_str_eq((a), (b), FALSE)

/* Also declared in crm/common/util.h. */
char *crm_strip_trailing_newline(char *str);

/* Compares names without regard to case, and the numbers in them by value. Returns -1, 0 or 1. */
int pcmk_numeric_strcasecmp(const char *s1, const char *s2);

/* Convert a text, or `default_text` for NULL, to a number. They return -1 without one, and set errno for all errors. */
long long crm_parse_ll(const char *text, const char *default_text);
int crm_parse_int(const char *text, const char *default_text);
#define crm_atoi(text, default_text) crm_parse_int((text), (default_text))

/* Format a number. */
static inline char *crm_ttoa(time_t epoch_time)
{
	long long seconds = epoch_time;

	return crm_strdup_printf("%lli", seconds);
}

static inline char *crm_itoa(int an_int)
{
	return crm_ttoa(an_int);
}

static inline char *crm_ftoa(double a_float)
{
	return crm_strdup_printf("%.6f", a_float);
}

/* Writes as much of a number as fits into `len` bytes with a NUL. Returns `buf`. */
char *crm_itoa_stack(int an_int, char *buf, size_t len);

/* Format a score. The second returns `buf`, or NULL if `len` is less than 10. */
char *score2char(int score);
char *score2char_stack(int score, char *buf, size_t len);

/* Splits NAME=VALUE into two new strings. Returns 2, or 1 without a value, or a legacy code without a name. */
int pcmk_scan_nvpair(const char *input, char **name, char **value);

/* Return NAME="VALUE", with optional units after the value, or with a time as ctime(3) writes it. */
char *pcmk_format_nvpair(const char *name, const char *value, const char *units);
char *pcmk_format_named_time(const char *name, time_t epoch_time);

/* Functions for GLib's tables with strings as keys. Those with "case" in their names ignore case. */
guint g_str_hash_traditional(gconstpointer v);
#define crm_str_hash g_str_hash_traditional
guint crm_strcase_hash(gconstpointer v);
gboolean crm_strcase_equal(gconstpointer a, gconstpointer b);

/* Create such a table, which frees its keys and values with free(3). */
static inline GHashTable *crm_str_table_new(void)
{
	return g_hash_table_new_full(g_str_hash_traditional, g_str_equal, free, free);
}

static inline GHashTable *crm_strcase_table_new(void)
{
	return g_hash_table_new_full(crm_strcase_hash, crm_strcase_equal, free, free);
}

/* Copies a table of strings, without the values that are NULL. Returns NULL for NULL. */
GHashTable *crm_str_table_dup(GHashTable *old_table);

/* Returns the number of entries; 0 for NULL. */
static inline guint crm_hash_table_size(GHashTable *hashtable)
{
	return hashtable ? g_hash_table_size(hashtable) : 0;
}

/* Creates a directory and its missing parents. Logs errors. */
void crm_build_path(const char *path_c, mode_t mode);

#ifdef __cplusplus
}
#endif

#endif
