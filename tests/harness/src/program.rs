//! Test programs whose tests come from tables, files or seeds. They have the command line of `cargo test`.

use libtest_mimic::{Arguments, Completion, Failed, Trial};
use std::{process::ExitCode, sync::LazyLock};
use xtask::{Result, settings, stage::Stage};

type Body<T> = Box<dyn FnOnce() -> Result<T> + Send>;

/// Returns the installation that is tested.
pub fn stage() -> Result<&'static Stage> {
    static STAGE: LazyLock<Result<Stage>> = LazyLock::new(Stage::under_test);
    STAGE.as_ref().map_err(String::clone)
}

/// A system test. Unless it is [quick](Test::quick), plain `cargo test` ignores it.
pub struct Test {
    name: String,
    body: Body<Completion>,
    control: Option<Body<()>>,
    is_quick: bool,
}

impl Test {
    /// Returns a test of the [`stage`].
    pub fn new(name: impl Into<String>, body: impl FnOnce(&Stage) -> Result<()> + Send + 'static) -> Test {
        Test::skippable(name, || body(stage()?).map(|()| Completion::Completed))
    }

    /// Returns a test that needs no stage, or that may find that it has nothing to test.
    pub fn skippable(name: impl Into<String>, body: impl FnOnce() -> Result<Completion> + Send + 'static) -> Test {
        Test { name: name.into(), body: Box::new(body), control: None, is_quick: false }
    }

    /// Adds the same test on upstream. It only runs after a failure, and never excuses it.
    #[must_use]
    pub fn with_control(self, control: impl FnOnce(&Stage) -> Result<()> + Send + 'static) -> Test {
        Test { control: Some(Box::new(|| control(stage()?))), ..self }
    }

    /// Lets plain `cargo test` run it.
    #[must_use]
    pub fn quick(self) -> Test {
        Test { is_quick: true, ..self }
    }

    fn run(self) -> Result<Completion> {
        (self.body)().map_err(|reason| match self.control.map(|control| control()) {
            None => reason,
            Some(Ok(())) => format!("{reason}\ncontrol: upstream passes"),
            Some(Err(other)) => format!("{reason}\ncontrol: upstream fails, too: {other}"),
        })
    }
}

/// Returns the tests that the setting `ONLY` selects.
pub fn select(tests: impl IntoIterator<Item = Test>) -> Vec<Test> {
    let only = settings::text("ONLY");
    tests.into_iter().filter(|test| settings::selects(&only, &test.name)).collect()
}

/// A test program.
pub struct Program {
    /// Installs what the tests need. It is only called if one of them runs.
    pub set_up: fn() -> Result<()>,
    /// The number of tests that run at the same time, unless the command line gives another.
    pub width: usize,
}

impl Program {
    /// Lists or runs tests, as the command line asks.
    pub fn run(&self, tests: Result<Vec<Test>>) -> ExitCode {
        xtask::exit_code(tests.and_then(|tests| self.run_with(Arguments::from_args(), tests)))
    }

    fn run_with(&self, mut arguments: Arguments, tests: Vec<Test>) -> Result<()> {
        let to_trial = |test: Test| {
            let (name, is_ignored) = (test.name.clone(), !test.is_quick);
            Trial::ignorable_test(name, || test.run().map_err(Failed::from)).with_ignored_flag(is_ignored)
        };
        let trials: Vec<Trial> = tests.into_iter().map(to_trial).collect();

        let will_run = |trial| !arguments.is_filtered_out(trial) && !arguments.is_ignored(trial);
        if !arguments.list && trials.iter().any(will_run) {
            (self.set_up)()?;
        }
        arguments.test_threads.get_or_insert(self.width);
        if libtest_mimic::run(&arguments, trials).has_failed() { Err("tests failed".to_owned()) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ending_with(outcome: std::result::Result<(), &'static str>) -> Test {
        Test::skippable("it", move || outcome.map(|()| Completion::Completed).map_err(str::to_owned))
    }

    #[test]
    fn the_control_runs_only_after_a_failure_and_does_not_excuse_it() {
        let run = |outcome| Test { control: Some(Box::new(|| Err("late".to_owned()))), ..ending_with(outcome) }.run();

        assert!(run(Ok(())).is_ok());
        assert_eq!(run(Err("lost")).err().as_deref(), Some("lost\ncontrol: upstream fails, too: late"));
    }
}
