//! Reads what the kernel says about a process in `/proc/PID/stat`.

use std::{fs, io};

/// Some fields of proc_pid_stat(5). Times are in clock ticks, of which a second has 100.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessStat {
    /// The program's name. The kernel keeps only its first 15 bytes.
    pub name: String,
    /// The parent's process id.
    pub parent: u32,
    /// CPU time in the program and in the kernel.
    pub cpu_time: u64,
    /// Time from the boot to the start of the process.
    pub start: u64,
    /// Whether all threads have exited, and only wait to be reaped.
    pub is_zombie: bool,
}

impl ProcessStat {
    /// Reads the process that has this id now.
    ///
    /// # Errors
    /// `ENOENT` or `ESRCH` if there is none.
    pub fn read(pid: u32) -> io::Result<ProcessStat> {
        let line = fs::read(format!("/proc/{pid}/stat"))?;
        ProcessStat::parse(&String::from_utf8_lossy(&line)).ok_or_else(|| io::ErrorKind::InvalidData.into())
    }

    fn parse(line: &str) -> Option<ProcessStat> {
        // The name may contain anything. Fields have their numbers from the man page, in which the name is the second.
        let (name, fields) = line.split_once('(')?.1.rsplit_once(')')?;
        let fields: Vec<&str> = fields.split_whitespace().collect();
        let number = |field: usize| fields.get(field - 3)?.parse::<u64>().ok();

        Some(ProcessStat {
            name: name.to_owned(),
            parent: number(4)?.try_into().ok()?,
            cpu_time: number(14)?.saturating_add(number(15)?),
            start: number(22)?,
            is_zombie: matches!(fields.first(), Some(&("Z" | "X"))) && number(20)? <= 1,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_with_spaces_and_parentheses_does_not_shift_the_fields() {
        let line = "7 (a) Z (b) S 5 7 7 0 -1 0 0 0 0 0 30 12 0 0 20 0 1 0 999 0 0\n";
        let stat = ProcessStat { name: "a) Z (b".to_owned(), parent: 5, cpu_time: 42, start: 999, is_zombie: false };
        assert_eq!(ProcessStat::parse(line), Some(stat));
    }
}
