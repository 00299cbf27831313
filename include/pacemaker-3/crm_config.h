/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The version, folders and features of the pacemaker that these libraries replace: those of Debian's build.
 */
#ifndef PACEMAKER_CRM_CONFIG_H_DEFINED
#define PACEMAKER_CRM_CONFIG_H_DEFINED

/*
 * These headers have the names of all releases from 3.0.0 to 3.0.4. Where releases disagree about a value or a type, this number
 * selects one: 30004 stands for 3.0.4.
 */
#ifndef SYSTOLE_PACEMAKER_API
#define SYSTOLE_PACEMAKER_API 30000
#endif

#if SYSTOLE_PACEMAKER_API >= 30004
#define PACEMAKER_VERSION "3.0.4"
#elif SYSTOLE_PACEMAKER_API >= 30003
#define PACEMAKER_VERSION "3.0.3"
#elif SYSTOLE_PACEMAKER_API >= 30002
#define PACEMAKER_VERSION "3.0.2"
#elif SYSTOLE_PACEMAKER_API >= 30001
#define PACEMAKER_VERSION "3.0.1"
#else
#define PACEMAKER_VERSION "3.0.0"
#endif
#define BUILD_VERSION "3.0.0"

/* The account of the daemons that do not run as root. Members of the group may connect to all daemons. */
#define CRM_DAEMON_USER "hacluster"
#define CRM_DAEMON_GROUP "haclient"

/* Folders with installed files: the daemons, the CIB's schemas, resource agents, and keys. */
#define CRM_DAEMON_DIR "/usr/lib/pacemaker"
#define PCMK_SCHEMA_DIR "/usr/share/pacemaker"
#define PCMK_OCF_ROOT "/usr/lib/ocf"
#define PACEMAKER_CONFIG_DIR "/etc/pacemaker"

/* Folders that the daemons write to: the CIB, the scheduler's inputs, logs, blackboxes, core dumps, and files of one boot. */
#define CRM_CONFIG_DIR "/var/lib/pacemaker/cib"
#define PCMK_SCHEDULER_INPUT_DIR "/var/lib/pacemaker/pengine"
#define CRM_LOG_DIR "/var/log/pacemaker"
#define CRM_BLACKBOX_DIR "/var/lib/pacemaker/blackbox"
#define CRM_CORE_DIR "/var/lib/pacemaker/cores"
#define CRM_STATE_DIR "/run/crm"

/* Optional features. */
#define CRM_FEATURES "agent-manpages cibsecrets corosync-ge-2 generated-manpages lha lsb monotonic ncurses service systemd"
#define SUPPORT_COROSYNC 1
#define SUPPORT_SYSTEMD 1

#endif
