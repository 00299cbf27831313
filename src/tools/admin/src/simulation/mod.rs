//! Shows what a cluster does and would do, for `crm_simulate` and `pcmk_simulate()`. core/pacemaker/scheduler decides.

mod item;
mod run;
mod xml;

pub use item::{Item, Phase, status_options};
pub use run::{Depth, Host, Report, Request, Sections, simulate};
pub use xml::write_item;
