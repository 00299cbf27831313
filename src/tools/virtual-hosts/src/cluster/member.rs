//! What a member of a cluster runs: a release of Debian, and none, one or all of Systole's parts.
//!
//! In words, that is `debian`, `systole` or, say, `debian+fencer`. `debian13` and `systole13` are the same on Debian 13.
//! The names of members with their own kernels end in `@uml`. Only their own trials have them, so a user can't choose them.

use std::{fmt, ops::Deref, str::FromStr};

/// Path of Debian's executor.
pub const EXECUTOR_PATH: &str = "/usr/lib/pacemaker/pacemaker-execd";

/// Path of Debian's pacemakerd.
pub const LAUNCHER_PATH: &str = "/usr/sbin/pacemakerd";

/// Path of Debian's CIB manager.
pub const CIB_MANAGER_PATH: &str = "/usr/lib/pacemaker/pacemaker-based";

/// Path of Debian's fencer.
pub const FENCER_PATH: &str = "/usr/lib/pacemaker/pacemaker-fenced";

/// Path of Debian's scheduler.
pub const SCHEDULER_PATH: &str = "/usr/lib/pacemaker/pacemaker-schedulerd";

/// Path of Debian's attribute daemon.
pub const ATTRIBUTE_DAEMON_PATH: &str = "/usr/lib/pacemaker/pacemaker-attrd";

/// Path of Debian's controller.
pub const CONTROLLER_PATH: &str = "/usr/lib/pacemaker/pacemaker-controld";

/// A daemon that Systole can replace alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    word: &'static str,
    /// Its short form on command lines.
    letter: char,
    /// The path of Debian's daemon.
    pub path: &'static str,
}

#[allow(missing_docs)]
impl Part {
    pub const COROSYNC: Part = Part { word: "corosync", letter: 'o', path: "/usr/sbin/corosync" };
    pub const LAUNCHER: Part = Part { word: "launcher", letter: 'p', path: LAUNCHER_PATH };
    pub const CIB: Part = Part { word: "cib", letter: 'b', path: CIB_MANAGER_PATH };
    pub const EXECUTOR: Part = Part { word: "executor", letter: 'e', path: EXECUTOR_PATH };
    pub const FENCER: Part = Part { word: "fencer", letter: 'f', path: FENCER_PATH };
    pub const ATTRIBUTES: Part = Part { word: "attributes", letter: 'n', path: ATTRIBUTE_DAEMON_PATH };
    pub const SCHEDULER: Part = Part { word: "scheduler", letter: 's', path: SCHEDULER_PATH };
    pub const CONTROLLER: Part = Part { word: "controller", letter: 'c', path: CONTROLLER_PATH };
    pub const OF_PACEMAKER: [Part; 7] =
        [Part::LAUNCHER, Part::CIB, Part::EXECUTOR, Part::FENCER, Part::ATTRIBUTES, Part::SCHEDULER, Part::CONTROLLER];

    /// Returns the name of the daemon's file.
    #[must_use]
    pub fn program(self) -> &'static str {
        self.path.rsplit('/').next().unwrap_or(self.path)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Parts {
    None,
    One(Part),
    /// Also the tools.
    All,
}

/// A member's system and parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    /// Whether its system is Debian 13 instead of this machine's.
    pub is_debian_13: bool,
    has_kernel: bool,
    parts: Parts,
}

/// The reference.
pub const DEBIAN: Member = Member { is_debian_13: false, has_kernel: false, parts: Parts::None };
/// All of Systole's daemons and tools.
pub const SYSTOLE: Member = Member { parts: Parts::All, ..DEBIAN };
/// The reference on Debian 13.
pub const DEBIAN_13: Member = Member { is_debian_13: true, ..DEBIAN };
/// All of Systole's daemons and tools on Debian 13.
pub const SYSTOLE_13: Member = Member { is_debian_13: true, ..SYSTOLE };
/// Systole's corosync below Debian's pacemaker.
pub const OUR_COROSYNC: Member = DEBIAN.with(Part::COROSYNC);

impl Member {
    /// Returns the same system with only this part of Systole.
    #[must_use]
    pub const fn with(self, part: Part) -> Member {
        Member { parts: Parts::One(part), ..self }
    }

    /// Returns the same system without Systole.
    #[must_use]
    pub const fn with_upstream(self) -> Member {
        Member { parts: Parts::None, ..self }
    }

    /// Returns the same member with its own [kernel](super::kernel).
    #[must_use]
    pub const fn with_kernel(self) -> Member {
        Member { has_kernel: true, ..self }
    }

    /// Returns whether this part is Systole's.
    #[must_use]
    pub fn has(self, part: Part) -> bool {
        [Parts::All, Parts::One(part)].contains(&self.parts)
    }

    /// Returns whether all parts are Systole's.
    #[must_use]
    pub fn is_systole(self) -> bool {
        self.parts == Parts::All
    }

    /// Returns all kinds of members, each with its letter.
    fn kinds() -> impl Iterator<Item = (Member, char)> {
        let single = [Part::COROSYNC].into_iter().chain(Part::OF_PACEMAKER).flat_map(|part| {
            [(DEBIAN.with(part), part.letter), (DEBIAN_13.with(part), part.letter.to_ascii_uppercase())]
        });
        [(DEBIAN, 'r'), (SYSTOLE, 'a'), (DEBIAN_13, 't'), (SYSTOLE_13, 'A')].into_iter().chain(single)
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let release = if self.is_debian_13 { "13" } else { "" };
        match self.parts {
            Parts::None => write!(f, "debian{release}"),
            Parts::One(part) => write!(f, "debian{release}+{}", part.word),
            Parts::All => write!(f, "systole{release}"),
        }?;
        f.write_str(if self.has_kernel { "@uml" } else { "" })
    }
}

/// The members of a cluster. As text, their words are separated by commas. A letter for each one is read, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Members(pub Vec<Member>);

/// Returns members in words.
#[must_use]
pub fn describe(members: &[Member]) -> String {
    members.iter().map(Member::to_string).collect::<Vec<_>>().join(",")
}

impl Deref for Members {
    type Target = [Member];

    fn deref(&self) -> &[Member] {
        &self.0
    }
}

impl FromStr for Members {
    type Err = String;

    fn from_str(text: &str) -> Result<Members, String> {
        let of_word = |word| Member::kinds().find(|(member, _)| member.to_string() == word).map(|(member, _)| member);
        let of_letter = |letter| Member::kinds().find(|(_, own)| *own == letter).map(|(member, _)| member);
        let members =
            text.split(',').map(of_word).collect::<Option<_>>().or_else(|| text.chars().map(of_letter).collect());
        members.map(Members).ok_or_else(|| {
            let words: Vec<String> = Member::kinds().map(|(member, _)| member.to_string()).collect();
            format!("expected one of these for each member, with commas between them: {}", words.join(" "))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_and_letters_name_the_same_members() {
        let members = Members(vec![DEBIAN, SYSTOLE_13, DEBIAN_13.with(Part::FENCER)]);
        assert_eq!(describe(&members), "debian,systole13,debian13+fencer");
        assert_eq!(describe(&members).parse(), Ok(members.clone()));
        assert_eq!("rAF".parse(), Ok(members));
        assert!("debian,suse".parse::<Members>().is_err_and(|reason| reason.contains(" debian+cib ")));
    }
}
