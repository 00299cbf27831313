//! Changes the time zone of a running process. This is the program's only test, because it changes the environment.

use sys_os::{format_time, local_time, local_time_at, log_time};

const HOUR: i32 = 3600;

fn move_to(zone: &str) {
    // SAFETY: no other thread of this program uses the environment meanwhile
    unsafe { std::env::set_var("TZ", zone) };
}

#[test]
fn local_times_follow_a_change_of_the_zone() {
    move_to("UTC0");
    assert_eq!(local_time().offset, 0);

    move_to("JST-9");
    assert_eq!(local_time().offset, 9 * HOUR);
    assert_eq!(log_time().offset, 9 * HOUR);

    move_to("EST5");
    assert_eq!(local_time_at(0).offset, -5 * HOUR);

    move_to("CET-1");
    assert_eq!(format_time("%H %z", 0), "01 +0100");
}
