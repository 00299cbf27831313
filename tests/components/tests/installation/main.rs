//! The suites install Debian's packages without enabling their services.

use std::process::Command;
use xtask::{packages::apt_install, run};

#[test]
fn a_package_script_enables_services_only_with_the_real_tools() {
    let links_with = |path: &str| {
        let script = include_str!("postinst.sh");
        run::output(Command::new("/bin/sh").args(["-ec", script]).env("PATH", path)).unwrap()
    };
    assert_eq!(links_with("/usr/sbin:/usr/bin:/bin"), "S01new\nnew.service\n");

    let apt = apt_install(&[]).unwrap();
    let path = apt.get_args().find_map(|option| option.to_str()?.strip_prefix("DPkg::Path=")).unwrap();
    assert_eq!(links_with(path), "K01new\nK01old\n");
}
