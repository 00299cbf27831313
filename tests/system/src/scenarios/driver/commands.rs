//! The command lines of the administrator.

use scenario::{Command, Resource, Section};

/// Returns the shell's text for a command. It may use `files/functions.sh`.
pub(super) fn write_command(command: Command) -> String {
    let on = |resource: Resource, options: &str| format!("crm_resource --resource {} {options}", resource.top_id());
    let on_one_or_all = |resource: Option<Resource>, option: &str| {
        resource.map_or_else(|| format!("crm_resource {option}"), |resource| on(resource, option))
    };
    let set = |resource: Resource, name: &str, value: u32| {
        format!("crm_resource --resource {} --set-parameter {name} --parameter-value {value}", resource.primitive_id())
    };
    let target_role = |role: &str| format!("--meta --set-parameter target-role --parameter-value {role}");
    match command {
        Command::Move(resource, host) => on(resource, &format!("--move --node {host:?}")),
        Command::Promote(host) => on(Resource::Store, &format!("--move --promoted --node {host:?}")),
        Command::MoveConnection(host) => format!("crm_resource --resource remote --move --node {host:?}"),
        Command::Connect(is_on) => {
            format!("crm_resource --resource remote {}", target_role(if is_on { "Started" } else { "Stopped" }))
        }
        Command::Disable(resource) => on(resource, &target_role("Stopped")),
        Command::Ban(resource, host) => on(resource, &format!("--ban --node {host:?}")),
        Command::Clear(resource) => on(resource, "--clear"),
        Command::Cleanup(resource) => on_one_or_all(resource, "--cleanup"),
        Command::Refresh(resource) => on_one_or_all(resource, "--refresh"),
        Command::RefreshOn(resource, host) => on_one_or_all(Some(resource), &format!("--refresh --node {host:?}")),
        Command::Restart(resource) => on(resource, "--restart"),
        Command::Enable(resource) => format!("enable_resource {}", resource.top_id()),
        Command::Standby(host, is_on) => {
            format!("crm_attribute --node {host:?} --lifetime forever --name standby --update {is_on}")
        }
        Command::NodeMaintenance(host, is_on) => {
            format!("crm_attribute --node {host:?} --lifetime forever --name maintenance --update {is_on}")
        }
        Command::Maintenance(is_on) => format!("crm_attribute --name maintenance-mode --update {is_on}"),
        Command::SetGeneration(resource, value) => set(resource, "generation", value),
        Command::SetNote(resource, value) => set(resource, "note", value),
        Command::SaveCib => {
            r#"new=$(mktemp -p "$SHARED") && cibadmin --query >"$new" && mv "$new" "$SHARED/saved.xml""#.to_owned()
        }
        Command::RestoreCib(epoch) => format!(
            r#"sed "1s/admin_epoch=\"[0-9]*/admin_epoch=\"{epoch}/" "$SHARED/saved.xml" | cibadmin --replace --xml-pipe"#
        ),
        Command::ClearStatus => {
            "cibadmin --query | sed '/<status>/,/<.status>/c <status/>' | cibadmin --replace --xml-pipe".to_owned()
        }
        Command::Push(Section::Cib, rack) => format!("push {rack}"),
        Command::Push(section, rack) => format!("push {rack} --scope {}", section.name()),
        Command::Burst(count) => {
            format!(r#"for value in $(seq {count}); do attrd_updater --name load --update "$value"; done"#)
        }
        Command::Fence(host) => format!("stonith_admin --reboot {host:?}"),
        Command::Confirm(host) => format!("stonith_admin --confirm {host:?}"),
    }
}
