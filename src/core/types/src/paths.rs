//! The default locations of corosync's and pacemaker's files, as Debian's packages have them.
//!
//! Counterparts: the results of both references' `configure`, such as `crm_config.h`. Options and environment variables
//! that override a location are left to the program that reads them.

/// Corosync's configuration.
pub const COROSYNC_CONFIG: &str = "/etc/corosync/corosync.conf";
/// Corosync's key. Pacemaker uses it for remote nodes if it has none of its own.
pub const COROSYNC_KEY: &str = "/etc/corosync/authkey";
/// Folder of corosync's ring ids and other state.
pub const COROSYNC_STATE: &str = "/var/lib/corosync";
/// File with corosync's process id, which it locks.
pub const COROSYNC_LOCK: &str = "/run/corosync.pid";

/// The folders of the daemons that pacemakerd starts: Debian's, and Red Hat's.
pub const DAEMON_PROGRAMS: [&str; 2] = ["/usr/lib/pacemaker", "/usr/libexec/pacemaker"];
/// The executor of remote nodes and bundles.
pub const REMOTE_EXECUTOR: &str = "/usr/sbin/pacemaker-remoted";
/// Key for connections to remote nodes.
pub const REMOTE_KEY: &str = "/etc/pacemaker/authkey";
/// The pre-shared keys of the CIB manager's remote clients, in the format of psktool(1).
pub const CIB_CLIENT_KEYS: &str = "/etc/pacemaker/cib-credentials";
/// Folder of the CIB's schemas.
pub const SCHEMAS: &str = "/usr/share/pacemaker";
/// The schemas that a remote node has fetched from its cluster.
pub const FETCHED_SCHEMAS: &str = "/var/lib/pacemaker/schemas";
/// The variables for `pacemaker-remoted` in a bundle's container.
pub const CONTAINER_SETTINGS: &str = "/etc/pacemaker/pcmk-init.env";
/// Its log there.
pub const CONTAINER_LOG: &str = "/var/log/pcmk-init.log";

/// Folder of pacemaker's permanent state.
pub const STATE: &str = "/var/lib/pacemaker";
/// Folder of the CIB and its backups.
pub const CIB: &str = "/var/lib/pacemaker/cib";
/// Folder of the scheduler's saved inputs.
pub const SCHEDULER_INPUTS: &str = "/var/lib/pacemaker/pengine";
/// Working directory of pacemaker's daemons, where their core dumps are stored.
pub const CORES: &str = "/var/lib/pacemaker/cores";
/// Folder of the blackboxes of pacemaker's daemons.
pub const BLACKBOXES: &str = "/var/lib/pacemaker/blackbox";
/// Folder of the secret parameters of resources.
pub const SECRETS: &str = "/var/lib/pacemaker/lrm/secrets";

/// The output of the distribution's `pacemakerd --features`, which names the release that Systole behaves as.
pub const PACEMAKER_FEATURES: &str = "/var/lib/systole/pacemaker-features";
/// The output of the distribution's `corosync -v`, which names the release of Corosync that Systole behaves as.
pub const COROSYNC_RECORD: &str = "/var/lib/systole/corosync-version";
/// An empty file on a node where an earlier Systole has run unencrypted by default, although the distribution's Corosync does not.
pub const COROSYNC_KEEP_UNENCRYPTED: &str = "/var/lib/systole/corosync-keep-unencrypted";
/// The files with the environment of Corosync's unit.
pub const COROSYNC_SETTINGS: [&str; 2] = ["/etc/default/corosync", "/etc/sysconfig/corosync"];

/// Folder of the journal of `cluster-status`.
pub const JOURNAL: &str = "/var/lib/cluster-status";

/// Pacemaker's log.
pub const LOG: &str = "/var/log/pacemaker/pacemaker.log";
/// Folder on the host for the logs of bundles.
pub const BUNDLE_LOGS: &str = "/var/log/pacemaker/bundles";

/// Folder of pacemaker's state that ends with a reboot.
pub const RUNTIME: &str = "/run/crm";
/// The attribute manager's copy of its node's values.
pub const ATTRIBUTE_BACKUP: &str = "/run/crm/attrd-values";
/// The next [`ATTRIBUTE_BACKUP`] while it is written.
pub const ATTRIBUTE_BACKUP_NEW: &str = "/run/crm/attrd-values.new";
/// Folder of the executor's records of running operations.
pub const EXECUTOR_RECORDS: &str = "/run/pacemaker-execd";
/// Folder of the agents' temporary files.
pub const AGENT_STATE: &str = "/run/resource-agents";

/// The value of `OCF_ROOT` for agents.
pub const OCF_ROOT: &str = "/usr/lib/ocf";
/// Folder of OCF agents, with one folder for each provider.
pub const OCF_AGENTS: &str = "/usr/lib/ocf/resource.d";
/// Folder of init scripts.
pub const INIT_SCRIPTS: &str = "/etc/init.d";
/// Folder of Nagios plugins.
pub const NAGIOS_PLUGINS: &str = "/usr/lib/nagios/plugins";
/// Folder of the metadata of Nagios plugins.
pub const NAGIOS_METADATA: &str = "/usr/share/nagios/plugins-metadata";
/// Folder of fence agents.
pub const FENCE_AGENTS: &str = "/usr/sbin";
/// The program sbd.
pub const SBD: &str = "/usr/sbin/sbd";
/// The places of sbd's configuration, in the order in which they are tried.
pub const SBD_CONFIGS: [&str; 2] = ["/etc/default/sbd", "/etc/sysconfig/sbd"];
