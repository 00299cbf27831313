//! The steps whose shell commands run on all running members, or choose the nodes of a loop.

use super::{
    hosts::Result,
    watch::{Attempt, TIMEOUT, Watch},
};
use scenario::Host;

/// Returns the members whose daemons run, and which are not cut off. Fails if there is none.
fn running_members(watch: &Watch) -> Result<Vec<Host>> {
    let members: Vec<Host> = watch.members().into_iter().filter(|host| watch.is_expected(*host)).collect();
    if members.is_empty() { Err("no member runs".into()) } else { Ok(members) }
}

/// Carries out `run-all`.
pub(super) fn run_on_all(watch: &mut Watch, text: &str) -> Result<Attempt> {
    let mut children = Vec::new();
    for host in running_members(watch)? {
        children.push((host, watch.start(host, text)?));
    }

    let mut attempt = Ok(());
    for (host, child) in children {
        if !watch.finish(child, TIMEOUT)? {
            attempt = Err(format!("it has failed on {host:?}; see {host:?}.commands.log"));
        }
    }
    Ok(attempt)
}

/// Carries out `await-all`.
pub(super) fn await_on_all(watch: &mut Watch, text: &str) -> Result<Attempt> {
    watch.retry(watch.scenario.await_timeout.unwrap_or(TIMEOUT), |watch| {
        let mut outputs = Vec::new();
        for host in running_members(watch)? {
            let Some(output) = watch.query(host, text)? else {
                return Ok(Err(format!("it fails on {host:?}; see {host:?}.queries.log")));
            };
            outputs.push((host, output));
        }
        Ok(check_same(&outputs))
    })
}

/// Fails with the first line in which the outputs of two hosts differ.
fn check_same(outputs: &[(Host, String)]) -> Attempt {
    for [(host, output), (other_host, other_output)] in outputs.array_windows() {
        if output != other_output {
            let same = output.lines().zip(other_output.lines()).take_while(|(one, other)| one == other).count();
            let [line, other_line] = [output, other_output].map(|text| text.lines().nth(same).unwrap_or_default());
            return Err(format!("{host:?} prints `{line}`, but {other_host:?} prints `{other_line}`"));
        }
    }
    Ok(())
}

/// Repeats a command on the first running member until it succeeds, and returns the nodes that it prints.
pub(super) fn choose_nodes(watch: &mut Watch, text: &str) -> Result<Vec<Host>> {
    let output = watch.retry(TIMEOUT, |watch| {
        let host = running_members(watch)?[0];
        Ok(watch.query(host, text)?.ok_or_else(|| format!("it fails on {host:?}; see {host:?}.queries.log")))
    })??;

    let find = |word| watch.scenario.hosts().iter().copied().find(|host| host.name() == word);
    let nodes = output.split_whitespace().map(|word| find(word).ok_or_else(|| format!("`{word}` is no node").into()));
    nodes.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outputs_that_differ_fail_with_their_first_difference() {
        let check =
            |last: &str| check_same(&[0, 1, 2].map(|n| (Host(n), if n < 2 { "a\nb" } else { last }.to_owned())));

        assert_eq!(check("a\nb"), Ok(()));
        assert_eq!(check("a\nc"), Err("n2 prints `b`, but n3 prints `c`".to_owned()));
        assert_eq!(check("a"), Err("n2 prints `b`, but n3 prints ``".to_owned()));
    }
}
