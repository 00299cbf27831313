/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* XML in files and messages. */
#ifndef PACEMAKER_CRM_COMMON_XML_IO_H_DEFINED
#define PACEMAKER_CRM_COMMON_XML_IO_H_DEFINED

#include <libxml/tree.h>

#ifdef __cplusplus
extern "C" {
#endif

/* How large messages are compressed: bzip2's block size and work factor, and the size from which on. */
#define CRM_BZ2_BLOCKS 4
#define CRM_BZ2_WORK 20
#define CRM_BZ2_THRESHOLD (128 * 1024)

/* Writes an element to a file for debugging, and logs the file's name. NULL stands for a new file in the temporary folder. */
void save_xml_to_file(const xmlNode *xml, const char *desc, const char *filename);

#ifdef __cplusplus
}
#endif

#endif
