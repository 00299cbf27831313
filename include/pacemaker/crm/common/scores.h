/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libcrmcommon: scores, which say how much the cluster prefers something. */
#ifndef PACEMAKER_CRM_COMMON_SCORES_H_DEFINED
#define PACEMAKER_CRM_COMMON_SCORES_H_DEFINED

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The highest score. Its negative is the lowest. */
#define PCMK_SCORE_INFINITY 1000000

/*
 * Converts a text to a score, and stores it unless `score` is NULL. Colours are 0. NULL and invalid texts give `default_score`.
 * Returns a standard code.
 */
int pcmk_parse_score(const char *score_s, int *score, int default_score);

/* Converts a text to a score. NULL, colours and invalid texts are 0. */
int char2score(const char *score);

/* Returns a score as users write it. The next call overwrites the text. */
const char *pcmk_readable_score(int score);

/* Return whether a text is "INFINITY" or "+INFINITY", and whether it is "-INFINITY". */
bool pcmk_str_is_infinity(const char *s);
bool pcmk_str_is_minus_infinity(const char *s);

/* Adds scores. Infinite ones stay infinite, and the negative one wins. */
int pcmk__add_scores(int score1, int score2);

#ifdef __cplusplus
}
#endif

#endif
