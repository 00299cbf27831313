//! The pacemaker that is installed on this node.

use std::process::Command;

/// Returns the feature set of the installed pacemaker, which `pacemakerd` prints. `None` if there is no `pacemakerd`.
#[must_use]
pub fn feature_set() -> Option<String> {
    let printed = Command::new("pacemakerd").arg("--features").output().ok()?;
    feature_set_in(&String::from_utf8_lossy(&printed.stdout)).map(str::to_owned)
}

/// Returns the version after `Supporting v` in the output of `pacemakerd --features`; `None` without such a line.
fn feature_set_in(printed: &str) -> Option<&str> {
    printed.lines().find_map(|line| line.trim_start().strip_prefix("Supporting v")?.split(':').next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_feature_set_is_in_the_second_line() {
        let printed = "Pacemaker 3.0.0 (Build: 3.0.0)\n Supporting v3.20.0: agent-manpages cibsecrets\n";
        assert_eq!(feature_set_in(printed), Some("3.20.0"));
        assert_eq!(feature_set_in("pacemakerd: unknown option"), None);
    }
}
