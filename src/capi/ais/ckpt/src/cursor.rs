//! The position of an iteration, which fetches sections page by page.

use crate::types::{SaCkptSectionDescriptorT, SaCkptSectionIdT, SaCkptSectionStateT};
use capi_ais::expect_reply;
use core_ais_messages::Reply;
use core_ais_messages::ckpt::{Chosen, Query, Section};
use core_ais_messages::limits::SECTIONS_PER_REPLY;
use core_types::CsError;
use std::collections::VecDeque;

/// An iteration over the sections of a checkpoint.
pub(crate) struct Cursor {
    chosen: Chosen,
    page: VecDeque<Section>,
    /// The request for the next page. `None` after the last.
    next_page: Option<Query>,
    /// The ids that the program has pointers to.
    returned: Vec<Vec<u8>>,
}

impl Cursor {
    /// Creates a cursor before the first section.
    pub(crate) fn new(chosen: Chosen) -> Cursor {
        Cursor {
            chosen,
            page: VecDeque::new(),
            next_page: Some(Query::Sections { chosen, after: None }),
            returned: Vec::new(),
        }
    }

    /// Fetches the next page if the current one is used up.
    pub(crate) fn refill(&mut self, ask: impl FnOnce(Query) -> Result<Reply, CsError>) -> Result<(), CsError> {
        if let Some(query) = self.next_page.as_ref().filter(|_| self.page.is_empty()) {
            self.page = expect_reply!(Sections, ask(query.clone())?).into();
            let last = self.page.back().filter(|_| self.page.len() >= SECTIONS_PER_REPLY);
            self.next_page = last.map(|last| Query::Sections { chosen: self.chosen, after: Some(last.id.clone()) });
        }
        Ok(())
    }

    /// Takes the page's next section. Its id lives as long as the cursor.
    pub(crate) fn advance(&mut self) -> Option<SaCkptSectionDescriptorT> {
        let Section { mut id, expiration, size, last_update } = self.page.pop_front()?;
        let length = id.len() as u16;
        id.push(0); // programs print ids as strings
        self.returned.push(id);
        Some(SaCkptSectionDescriptorT {
            sectionId: SaCkptSectionIdT { idLen: length, id: self.returned.last_mut()?.as_mut_ptr() },
            expirationTime: expiration,
            sectionSize: size,
            sectionState: SaCkptSectionStateT::SA_CKPT_SECTION_VALID,
            lastUpdate: last_update,
        })
    }
}
