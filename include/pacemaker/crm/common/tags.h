/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Tags and templates, which stand for several resources. */
#ifndef PACEMAKER_CRM_COMMON_TAGS_H_DEFINED
#define PACEMAKER_CRM_COMMON_TAGS_H_DEFINED

#include <glib.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A tag or template. */
typedef struct pe_tag_s {
    char *id;
    GList *refs; /* the ids of its members */
} pe_tag_t;
typedef struct pe_tag_s pcmk_tag_t;

#ifdef __cplusplus
}
#endif

#endif
