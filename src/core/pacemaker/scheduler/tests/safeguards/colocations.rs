//! The colocations that a group's member inherits.

use super::{Case, location, primitive};
use core_types::{Change, Release};

/// Returns a group that must avoid `batch` and follow `storage` on n1. Its first member would like to be with `cache`.
fn group_with_a_preference(storage: &str, batch_node: &str, release: Release) -> Case {
    let colocation =
        |rsc, with, score| format!("<rsc_colocation id='{with}' rsc='{rsc}' with-rsc='{with}' score='{score}'/>");
    let others = [primitive("storage", storage), primitive("batch", ""), primitive("cache", "")].concat();
    let constraints = [
        location("storage", "n1", "INFINITY"),
        location("batch", batch_node, "INFINITY"),
        location("cache", "n3", "INFINITY"),
        colocation("app", "batch", "-INFINITY"),
        colocation("app", "storage", "INFINITY"),
        colocation("ip", "cache", "10"),
    ];
    Case {
        resources: format!("{others}<group id='app'>{}{}</group>", primitive("ip", ""), primitive("web", "")),
        constraints: constraints.concat(),
        release: Some(release),
        ..Case::default()
    }
}

fn releases_that_lose_colocations() -> impl Iterator<Item = Release> {
    Release::KNOWN.into_iter().filter(|release| release.has(Change::FirstInheritedColocationRepeats))
}

#[test]
fn mandatory_colocations_are_inherited_prevents_a_start_without_the_primary() {
    for release in releases_that_lose_colocations() {
        let case = group_with_a_preference("target-role=Stopped", "n2", release);
        case.assert_prevents("MandatoryColocationsAreInherited", "web_start n3", &["batch_start n2", "cache_start n3"]);
    }
}

#[test]
fn mandatory_colocations_are_inherited_prevents_a_start_beside_an_excluded_resource() {
    for release in releases_that_lose_colocations() {
        // The colocation with the resource of the highest priority is the one that upstream keeps.
        let case = group_with_a_preference("priority=1", "n1", release);
        let expected = ["batch_start n1", "cache_start n3", "storage_start n1"];
        case.assert_prevents("MandatoryColocationsAreInherited", "web_start n1", &expected);
    }
}

#[test]
fn mandatory_colocations_are_inherited_leaves_optional_ones_alone() {
    for release in releases_that_lose_colocations() {
        let mut case = group_with_a_preference("", "n2", release);
        case.constraints =
            case.constraints.replace("with-rsc='storage' score='INFINITY'", "with-rsc='storage' score='99'");
        let expected = ["batch_start n2", "cache_start n3", "ip_start n3", "storage_start n1", "web_start n3"];
        case.assert_leaves("MandatoryColocationsAreInherited", &expected);
    }
}
