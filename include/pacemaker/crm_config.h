/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The version, folders and features of the pacemaker that these libraries replace: those of Debian's build.
 */
#ifndef PACEMAKER_CRM_CONFIG_H_DEFINED
#define PACEMAKER_CRM_CONFIG_H_DEFINED

/*
 * These headers have the names of all releases from 2.1.5 to 2.1.11. Where releases disagree about a value or a type, this number
 * selects one: 20111 stands for 2.1.11.
 */
#ifndef SYSTOLE_PACEMAKER_API
#define SYSTOLE_PACEMAKER_API 20105
#endif

#if SYSTOLE_PACEMAKER_API >= 20111
#define PACEMAKER_VERSION "2.1.11"
#elif SYSTOLE_PACEMAKER_API >= 20110
#define PACEMAKER_VERSION "2.1.10"
#elif SYSTOLE_PACEMAKER_API >= 20109
#define PACEMAKER_VERSION "2.1.9"
#elif SYSTOLE_PACEMAKER_API >= 20108
#define PACEMAKER_VERSION "2.1.8"
#elif SYSTOLE_PACEMAKER_API >= 20107
#define PACEMAKER_VERSION "2.1.7"
#elif SYSTOLE_PACEMAKER_API >= 20106
#define PACEMAKER_VERSION "2.1.6"
#else
#define PACEMAKER_VERSION "2.1.5"
#endif
#define BUILD_VERSION "a3f44794f94"

/* The account of the daemons that do not run as root. Members of the group may connect to all daemons. */
#define CRM_DAEMON_USER "hacluster"
#define CRM_DAEMON_GROUP "haclient"

/* Folders with installed files: the daemons, the CIB's schemas, resource agents, and keys. */
#define CRM_DAEMON_DIR "/usr/lib/pacemaker"
#define CRM_SCHEMA_DIRECTORY "/usr/share/pacemaker"
#define OCF_ROOT_DIR "/usr/lib/ocf"
#define PACEMAKER_CONFIG_DIR "/etc/pacemaker"

/* Folders that the daemons write to: the CIB, the scheduler's inputs, logs, blackboxes, core dumps, and files of one boot. */
#define CRM_CONFIG_DIR "/var/lib/pacemaker/cib"
#define PE_STATE_DIR "/var/lib/pacemaker/pengine"
#define CRM_LOG_DIR "/var/log/pacemaker"
#define CRM_BLACKBOX_DIR "/var/lib/pacemaker/blackbox"
#define CRM_CORE_DIR "/var/lib/pacemaker/cores"
#define CRM_STATE_DIR "/run/crm"

/* Optional features. */
#define CRM_FEATURES "agent-manpages cibsecrets corosync-ge-2 generated-manpages lha monotonic nagios ncurses remote systemd"
#define SUPPORT_COROSYNC 1
#define SUPPORT_SYSTEMD 1
#define SUPPORT_UPSTART 0

#endif
