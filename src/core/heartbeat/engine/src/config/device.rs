//! Names the values of a fence device, as cluster-glue's `stonith` does. No error quotes a value.

use crate::config::settings::{Stonith, StonithParameters};
use core_types::text::from_vec;
use std::path::Path;

impl Stonith {
    /// Returns the parameters that the plugin `names`, each with its value. The last one gets the rest of the line.
    /// `read` returns the content of a file. Fails if the plugin could not be used with them.
    pub fn values(
        &self,
        names: &[String],
        read: impl FnOnce(&Path) -> Result<Vec<u8>, String>,
    ) -> Result<Vec<(String, String)>, String> {
        let line = match &self.parameters {
            StonithParameters::Inline(values) => values.clone(),
            StonithParameters::File(file) => {
                let text = from_vec(read(file)?);
                let mut lines = text.trim_start_matches('\u{feff}').lines();
                let line = lines.find(|line| !line.is_empty() && !line.starts_with('#'));
                line.ok_or_else(|| format!("{} has no line with the values for {}", file.display(), self.plugin))?
                    .into()
            }
        };
        let line = line.replace('\t', " ");
        let mut rest = line.trim_ascii();
        let mut values = Vec::new();
        for name in names {
            let is_last = values.len() + 1 == names.len();
            let (value, after) = rest.split_once(' ').filter(|_| !is_last).unwrap_or((rest, ""));
            if value.is_empty() {
                return Err(format!("too few values for {}; it needs: {}", self.plugin, names.join(" ")));
            }
            values.push((name.clone(), value.into()));
            rest = after.trim_ascii_start();
        }
        Ok(values)
    }
}
