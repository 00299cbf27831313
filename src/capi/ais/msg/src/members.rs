//! Lists of a queue group's members.

use crate::types::{SaMsgQueueGroupMemberT, SaMsgQueueGroupNotificationBufferT, SaMsgQueueGroupNotificationT};
use capi_ais::MemberBuffer;
use capi_ffi::Enum;
use core_ais_messages::msg::Group;
use core_ais_messages::{Change, Name};

impl MemberBuffer for SaMsgQueueGroupNotificationBufferT {
    type Item = SaMsgQueueGroupNotificationT;

    fn list(&mut self) -> (&mut *mut Self::Item, &mut u32) {
        (&mut self.notification, &mut self.numberOfItems)
    }
}

/// Converts the queues of a group.
pub(crate) fn list_members(group: &Group) -> Vec<SaMsgQueueGroupNotificationT> {
    let convert = |(name, change): &(Name, Change)| SaMsgQueueGroupNotificationT {
        member: SaMsgQueueGroupMemberT { queueName: name.into() },
        change: Enum::new(*change as u32),
    };
    group.queues.iter().map(convert).collect()
}
