//! Selects lines of pacemaker's daemons that are logged regardless of their level (`PCMK_trace_*`).
//!
//! Counterpart: `crm_log_filter_source()` in `lib/common/logging.c` (2.1.5). Systole's daemons give each line the name
//! of the reference's function; this module knows its source file. As in the reference, `PCMK_trace_tags` has no
//! effect: no line of these daemons has a tag.

/// The reference's source files, and those of their functions that Systole's lines name. `main` is in the file with the
/// daemon's name.
const FILES: [(&str, &str); 64] = [
    ("based_callbacks.c", "cib_common_callback cib_common_callback_worker cib_force_exit cib_ipc_accept"),
    ("based_callbacks.c", "cib_process_request cib_shutdown do_local_notify initiate_exit"),
    ("based_callbacks.c", "parse_peer_options_v2 process_ping_reply terminate_cib"),
    ("based_common.c", "cib_get_operation_id"),
    ("based_io.c", "activateCibXml cib_diskwrite_complete cib_rename readCibXmlFile retrieveCib"),
    ("based_messages.c", "cib_process_ping cib_process_readwrite cib_process_shutdown_req"),
    ("based_messages.c", "cib_process_upgrade_server cib_server_process_diff send_sync_request sync_our_cib"),
    ("based_notify.c", "cib_diff_notify cib_notify_send cib_replace_notify"),
    ("based_remote.c", "authenticate_user check_group_membership cib_remote_auth cib_remote_listen"),
    ("based_remote.c", "cib_remote_msg init_remote_listener remote_auth_timeout_cb"),
    ("cib_file.c", "cib_file_backup cib_file_read_and_verify cib_file_verify_digest cib_file_write_with_digest"),
    ("cib_ops.c", "cib_process_create cib_process_replace update_results"),
    ("cib_utils.c", "cib_perform_op"),
    ("cluster.c", "crm_cluster_connect crm_cluster_disconnect get_cluster_type get_node_name"),
    ("corosync.c", "pcmk__corosync_connect pcmk__corosync_disconnect pcmk__corosync_name"),
    ("cpg.c", "cluster_connect_cpg crm_cs_flush node_left pcmk_cpg_dispatch pcmk_cpg_membership"),
    ("cpg.c", "pcmk_message_common_cs"),
    ("dbus.c", "pcmk_dbus_connect"),
    ("digest.c", "pcmk__verify_digest"),
    ("execd_alerts.c", "alert_complete process_lrmd_alert_exec"),
    ("execd_commands.c", "action_complete log_execute log_finished merge_recurring_duplicate"),
    ("execd_commands.c", "notify_of_new_client process_lrmd_get_recurring process_lrmd_get_rsc_info"),
    ("execd_commands.c", "process_lrmd_message process_lrmd_rsc_exec process_lrmd_rsc_register"),
    ("execd_commands.c", "process_lrmd_rsc_unregister process_lrmd_signon send_client_notify"),
    ("execd_commands.c", "send_cmd_complete_notify send_generic_notify stonith_connection_failed"),
    ("fenced_commands.c", "build_device_from_xml can_fence_host_with_device check_alternate_host"),
    ("fenced_commands.c", "dynamic_list_search_cb execute_agent_action fence_locally fenced_register_level"),
    ("fenced_commands.c", "fenced_unregister_level free_device get_agent_metadata handle_fence_request"),
    ("fenced_commands.c", "handle_relay_request handle_unknown_request is_privileged log_async_result map_action"),
    ("fenced_commands.c", "reply_to_duplicates schedule_stonith_command status_search_cb stonith_device_execute"),
    ("fenced_commands.c", "stonith_device_register stonith_device_remove stonith_fence_get_devices_cb"),
    ("fenced_commands.c", "stonith_query_capable_device_cb xml2device_params"),
    ("fenced_history.c", "stonith_local_history_diff_and_merge"),
    ("fenced_remote.c", "check_watchdog_fencing_and_wait create_remote_stonith_op fenced_handle_manual_confirmation"),
    ("fenced_remote.c", "fenced_process_fencing_reply finalize_op initiate_remote_stonith_op merge_duplicates"),
    ("fenced_remote.c", "op_phase_off op_phase_on process_remote_stonith_query remote_op_timeout_one"),
    ("fenced_remote.c", "remote_op_watchdog_done request_peer_fencing stonith_check_fence_tolerance topology_matches"),
    ("fenced_remote.c", "undo_op_remap"),
    ("io.c", "pcmk__daemon_can_write"),
    ("ipc_server.c", "client_from_connection crm_ipcs_flush_events pcmk__client_data2xml pcmk__ipc_prepare_iov"),
    ("ipc_server.c", "pcmk__ipc_send_iov pcmk__ipc_send_xml pcmk__new_client pcmk__serve_based_ipc"),
    ("logging.c", "crm_log_init"),
    ("mainloop.c", "child_kill_helper child_timeout_callback child_waitpid crm_signal_dispatch"),
    ("mainloop.c", "mainloop_add_ipc_server_with_prio"),
    ("membership.c", "crm_get_peer crm_update_peer_proc update_peer_state_iter"),
    ("pacemaker-based.c", "cib_cs_destroy cib_cs_dispatch cib_enable_writes cib_init cib_peer_update_callback"),
    ("pacemaker-execd.c", "get_stonith_connection lrmd_exit lrmd_ipc_accept lrmd_ipc_dispatch"),
    ("pacemaker-fenced.c", "cib_connection_destroy cib_device_update cib_devices_update setup_cib st_ipc_accept"),
    ("pacemaker-fenced.c", "st_ipc_dispatch stonith_peer_ais_callback stonith_peer_cs_destroy stonith_shutdown"),
    ("pacemaker-fenced.c", "update_cib_cache_cb"),
    ("remote.c", "pcmk__init_tls_dh pcmk__read_handshake_data pcmk__read_remote_message"),
    ("remote.c", "pcmk__remote_message_xml pcmk__remote_send_xml"),
    ("results.c", "crm_exit"),
    ("schemas.c", "crm_schema_init xml_log"),
    ("services.c", "cancel_recurring_action expand_resource_class services__create_resource_action"),
    ("services.c", "services_action_cancel services_action_cleanup"),
    ("services_linux.c", "action_launch_child async_action_complete log_op_output recurring_action_timer"),
    ("services_linux.c", "services__execute_file"),
    ("st_actions.c", "internal_stonith_action_execute log_action make_args update_remaining_timeout"),
    ("strings.c", "pcmk__scan_port"),
    ("systemd.c", "job_removed_filter services__execute_systemd set_result_from_method_error"),
    ("systemd.c", "systemd_create_override systemd_daemon_reload_complete systemd_init systemd_remove_override"),
    ("systemd.c", "systemd_timeout_callback"),
    ("watchdog.c", "pcmk__valid_sbd_timeout"),
];

/// The settings that select lines.
#[derive(Clone, Debug, Default)]
pub struct Trace {
    functions: String,
    files: String,
    formats: Option<Format>,
    blackbox: String,
}

impl Trace {
    /// Reads the settings. `variable` returns the value of a variable, whose name it gets without `PCMK_`.
    #[must_use]
    pub fn new(variable: &dyn Fn(&str) -> Option<String>) -> Trace {
        let text = |name: &str| variable(name).unwrap_or_default();
        Trace {
            functions: text("trace_functions"),
            files: text("trace_files"),
            formats: Format::new(&text("trace_formats")),
            blackbox: text("trace_blackbox"),
        }
    }

    /// Returns whether some lines of a daemon's function may be logged regardless of their level.
    #[must_use]
    pub fn may_be_traced(&self, daemon: &str, function: &str) -> bool {
        self.formats.is_some() || self.selects_function(daemon, function)
    }

    /// Returns whether this line is logged regardless of its level.
    #[must_use]
    pub fn is_traced(&self, daemon: &str, function: &str, text: &str) -> bool {
        self.selects_function(daemon, function) || self.formats.as_ref().is_some_and(|format| format.matches(text))
    }

    /// Returns whether lines of this function store the blackbox. The setting names source lines, which Systole does
    /// not have, so every line of the function counts.
    #[must_use]
    pub fn stores_blackbox(&self, function: &str) -> bool {
        self.blackbox.split(',').any(|place| place.trim().split(':').next() == Some(function))
    }

    /// Returns whether the settings select a function. Like the reference, only checks whether a setting contains the
    /// name.
    fn selects_function(&self, daemon: &str, function: &str) -> bool {
        if self.functions.contains(function) {
            return true;
        }
        if self.files.is_empty() {
            return false;
        }
        if function == "main" {
            return self.files.contains(&format!("{daemon}.c"));
        }
        let has = |functions: &str| functions.split(' ').any(|name| name == function);
        FILES.iter().any(|(file, functions)| self.files.contains(file) && has(functions))
    }
}

/// A format of printf(3), stored as the texts between its conversions.
#[derive(Clone, Debug)]
struct Format(Vec<String>);

impl Format {
    /// Parses a format. Returns `None` if it contains no text except conversions.
    fn new(format: &str) -> Option<Format> {
        let (mut parts, mut rest) = (vec![String::new()], format);
        while let Some((before, after)) = rest.split_once('%') {
            let last = parts.last_mut()?;
            last.push_str(before);
            if let Some(after) = after.strip_prefix('%') {
                last.push('%');
                rest = after;
                continue;
            }
            let conversion =
                after.trim_start_matches(|letter: char| "-+ #.*hlzjtL'".contains(letter) || letter.is_ascii_digit());
            parts.push(String::new());
            rest = conversion.get(1..).unwrap_or_default();
        }
        parts.last_mut()?.push_str(rest);
        parts.iter().any(|part| !part.trim().is_empty()).then_some(Format(parts))
    }

    /// Returns whether the format can produce the whole text. A conversion matches any text, also an empty one.
    fn matches(&self, text: &str) -> bool {
        let [first, between @ .., last] = self.0.as_slice() else {
            return self.0.first().is_some_and(|all| all == text);
        };
        let rest = text.strip_prefix(first.as_str()).and_then(|rest| rest.strip_suffix(last.as_str()));
        let found =
            between.iter().try_fold(rest.unwrap_or_default(), |rest, part| Some(rest.split_once(part.as_str())?.1));
        rest.is_some() && found.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(name: &str, value: &str) -> Trace {
        Trace::new(&|asked| (asked == name).then(|| value.to_owned()))
    }

    #[test]
    fn lines_are_selected_by_function_file_or_format() {
        let wants = |name: &str, value: &str| {
            let trace = with(name, value);
            ["main", "crm_signal_dispatch", "lrmd_exit"]
                .map(|function| trace.is_traced("pacemaker-execd", function, "Caught 'Terminated' signal | 15 (now)"))
        };
        assert_eq!(wants("trace_functions", "lrmd_exit,main"), [true, false, true]);
        assert_eq!(wants("trace_files", "mainloop.c"), [false, true, false]);
        assert_eq!(wants("trace_files", "pacemaker-execd.c,other.c"), [true, false, true]);
        assert_eq!(wants("trace_formats", "Caught '%s' signal | %d (%s)"), [true; 3]);
        assert_eq!(wants("trace_formats", "Caught '%s' signal | %d (%s) more"), [false; 3]);
        assert_eq!(wants("trace_formats", "%s"), [false; 3]);
        assert_eq!(wants("trace_tags", "a"), [false; 3]);
    }

    #[test]
    fn texts_match_printf_formats() {
        for (format, text, matches) in [
            ("Sent delete %d", "Sent delete 7", true),
            ("Sent delete %d", "Sent update 7", false),
            ("%d%% of %.200s", "5% of all", true),
            ("%-5lld|%*s", "5    |x", true),
            ("all", "all", true),
            ("all", "all of it", false),
            ("a%sb%sa", "aba", true),
            ("a%sa", "a", false),
        ] {
            let format = Format::new(format).unwrap();
            assert_eq!(format.matches(text), matches, "{format:?} {text}");
        }
    }

    #[test]
    fn selected_functions_store_the_blackbox() {
        let trace = with("trace_blackbox", "te_graph_trigger:223,unpack_clone:81");
        assert!(trace.stores_blackbox("unpack_clone") && !trace.stores_blackbox("unpack"));
        assert!(!with("trace_blackbox", "").stores_blackbox("unpack"));
    }
}
