//! Checkpoints. Every node has all of them, so the active replica only decides about error codes.
//!
//! Counterpart: `services/ckpt.c`. The order of checks is the reference's, because it decides which error a program gets.

use crate::services::directory::{Content, Directory, Schedule};
use crate::services::ids::{Caller, Key, Owner, Serial, Stamp, require};
use crate::services::local::Local;
use crate::services::removals::Removal;
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::ckpt::{
    self, Access, Attributes, Chosen, Query, Read, Request, SectionId, Status, Update, Write,
};
use core_ais_messages::limits::{CHECKPOINT_BYTES_MAX, OVERHEAD, SECTION_MAX, SECTIONS_PER_REPLY, VECTOR_MAX};
use core_ais_messages::{Error, Name, Outcome, Reply, TIME_END, Time};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

#[derive(PartialEq, BorshSerialize, BorshDeserialize)]
struct Section {
    data: Vec<u8>,
    expiration: Time,
    last_update: Time,
}

#[derive(BorshSerialize, BorshDeserialize)]
struct Checkpoint {
    attributes: Attributes,
    has_active_replica: bool,
    sections: BTreeMap<SectionId, Section>,
    /// By the time of day, as the specification demands.
    expirations: Schedule<SectionId>,
    generated: Serial,
    data_bytes: usize,
    /// The sections' ids and overhead.
    other_bytes: usize,
}

impl Content for Checkpoint {
    const KIND: &str = "checkpoint";
    const CAPACITY: usize = CHECKPOINT_BYTES_MAX;

    fn retention(&self) -> Time {
        self.attributes.retention
    }

    fn size(&self) -> usize {
        self.data_bytes.saturating_add(self.other_bytes)
    }

    fn next_expiry(&self) -> Time {
        self.expirations.next()
    }
}

/// Calls `step` for the elements of a vector until one fails, and returns its index and error.
fn first_failure<T>(elements: &[T], mut step: impl FnMut(&T) -> Result<(), Error>) -> Option<(u32, Error)> {
    elements.iter().zip(0..).find_map(|(element, index)| Some((index, step(element).err()?)))
}

impl Checkpoint {
    fn new(attributes: Attributes, now: Time) -> Checkpoint {
        let mut checkpoint = Checkpoint {
            attributes,
            has_active_replica: !attributes.has_chosen_replica(),
            sections: BTreeMap::new(),
            expirations: Schedule::default(),
            generated: Serial::default(),
            data_bytes: 0,
            other_bytes: 0,
        };
        if attributes.max_sections == 1 {
            checkpoint.insert(SectionId::new(), Section { data: Vec::new(), expiration: TIME_END, last_update: now });
        }
        checkpoint
    }

    fn insert(&mut self, id: SectionId, section: Section) {
        self.data_bytes += section.data.len();
        self.other_bytes += id.len() + OVERHEAD;
        self.expirations.change(&id, TIME_END, section.expiration);
        self.sections.insert(id, section);
    }

    fn remove(&mut self, id: &SectionId) -> Option<()> {
        let section = self.sections.remove(id)?;
        self.data_bytes = self.data_bytes.saturating_sub(section.data.len());
        self.other_bytes = self.other_bytes.saturating_sub(id.len() + OVERHEAD);
        self.expirations.change(id, section.expiration, TIME_END);
        Some(())
    }

    fn expire(&mut self, now: Time) {
        for id in self.expirations.take_due(now) {
            self.remove(&id);
        }
    }

    /// Carries out an update, after which the checkpoint's size is at most `limit`.
    fn update(&mut self, update: Update, limit: usize, now: Time) -> Outcome {
        match update {
            Update::SetActiveReplica => {
                require(self.attributes.has_chosen_replica(), Error::BadOperation)?;
                self.has_active_replica = true;
            }
            Update::Create { id, expiration, data } => {
                return self.create(id, Section { data, expiration, last_update: now }, limit).map(Reply::SectionId);
            }
            _ if !self.has_active_replica => return Err(Error::NotExist),
            Update::Synchronize => require(self.attributes.is_asynchronous(), Error::BadOperation)?,
            Update::Delete(id) | Update::SetExpiration(id, _) if id.is_empty() => return Err(Error::InvalidParam),
            Update::Delete(id) => self.remove(&id).ok_or(Error::NotExist)?,
            Update::SetExpiration(id, time) => {
                let section = self.sections.get_mut(&id).ok_or(Error::NotExist)?;
                self.expirations.change(&id, std::mem::replace(&mut section.expiration, time), time);
            }
            Update::Overwrite(id, data) => {
                let old = self.prepare_write(&id, data.len() as u64, limit, now)?;
                let freed = old.len().saturating_sub(data.len());
                *old = data;
                self.data_bytes = self.data_bytes.saturating_sub(freed);
            }
            Update::Write(elements) => {
                require(elements.len() <= VECTOR_MAX, Error::TooBig)?;
                let failure = first_failure(&elements, |element| self.write(element, limit, now));
                return Ok(Reply::Vector { data: Vec::new(), failure });
            }
        }
        Ok(Reply::Done)
    }

    fn create(&mut self, id: SectionId, section: Section, limit: usize) -> Result<SectionId, Error> {
        let Attributes { max_sections, max_section_size, max_id_size, .. } = self.attributes;
        let length = section.data.len();
        require(max_sections != 1, Error::Exist)?;
        require(self.sections.len() < max_sections as usize, Error::NoSpace)?;
        require(length as u64 <= max_section_size, Error::InvalidParam)?;
        require(id.len() as u64 <= max_id_size.min(u16::MAX.into()), Error::InvalidParam)?;
        let id = if id.is_empty() { self.generate_id()? } else { id };
        require(!self.sections.contains_key(&id), Error::Exist)?;
        require(
            length <= SECTION_MAX && length + id.len() + OVERHEAD <= limit.saturating_sub(self.size()),
            Error::NoResources,
        )?;
        self.insert(id.clone(), section);
        Ok(id)
    }

    /// Returns a free id of up to four bytes. `NoSpace` if all of the allowed length are in use.
    fn generate_id(&mut self) -> Result<SectionId, Error> {
        let length = self.attributes.max_id_size.min(4) as usize;
        require(length > 0, Error::InvalidParam)?;
        let mut ids = (0..=self.sections.len()).map(|_| self.generated.issue(0).to_be_bytes()[8 - length..].to_vec());
        ids.find(|id| !self.sections.contains_key(id)).ok_or(Error::NoSpace)
    }

    /// Checks and accounts for a write that ends at `end`, and returns the section's data.
    fn prepare_write(&mut self, id: &SectionId, end: u64, limit: usize, now: Time) -> Result<&mut Vec<u8>, Error> {
        require(end <= self.attributes.max_section_size, Error::InvalidParam)?;
        let room = limit.saturating_sub(self.size());
        let section = self.sections.get_mut(id).ok_or(Error::NotExist)?;
        let growth = (end as usize).saturating_sub(section.data.len());
        require(end <= SECTION_MAX as u64 && growth <= room, Error::NoResources)?;
        self.data_bytes += growth;
        section.last_update = now;
        Ok(&mut section.data)
    }

    fn write(&mut self, write: &Write, limit: usize, now: Time) -> Result<(), Error> {
        let end = write.offset.saturating_add(write.data.len() as u64);
        let data = self.prepare_write(&write.id, end, limit, now)?;
        data.resize(data.len().max(end as usize), 0);
        data[write.offset as usize..end as usize].copy_from_slice(&write.data);
        Ok(())
    }

    fn read(&self, read: &Read) -> Result<&[u8], Error> {
        let data = &self.sections.get(&read.id).ok_or(Error::NotExist)?.data;
        require(read.size.is_none_or(|size| size <= self.attributes.max_section_size), Error::InvalidParam)?;
        let rest =
            usize::try_from(read.offset).ok().and_then(|offset| data.get(offset..)).ok_or(Error::InvalidParam)?;
        Ok(&rest[..read.size.unwrap_or(u64::MAX).min(rest.len() as u64) as usize])
    }

    fn read_vector(&self, elements: &[Read], local: &mut Local) -> Outcome {
        require(elements.len() <= VECTOR_MAX, Error::TooBig)?;
        let mut parts = Vec::new();
        let mut total = 0;
        let failure = first_failure(elements, |element| {
            let part = self.read(element)?;
            require(total + part.len() <= SECTION_MAX, Error::TooBig)?;
            total += part.len();
            parts.push(part);
            Ok(())
        });
        local.reserve(total)?;
        Ok(Reply::Vector { data: parts.into_iter().map(<[u8]>::to_vec).collect(), failure })
    }

    fn list(&self, chosen: Chosen, after: Option<SectionId>, local: &mut Local) -> Outcome {
        let rest = self.sections.range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        let found = rest.filter(|(_, section)| match chosen {
            Chosen::Forever => section.expiration == TIME_END,
            Chosen::ExpiringUntil(time) => section.expiration <= time,
            Chosen::ExpiringFrom(time) => section.expiration >= time,
            Chosen::Corrupted => false,
            Chosen::Any => true,
        });
        let describe = |(id, section): (&SectionId, &Section)| ckpt::Section {
            id: id.clone(),
            expiration: section.expiration,
            size: section.data.len() as u64,
            last_update: section.last_update,
        };
        let page: Vec<_> = found.take(SECTIONS_PER_REPLY).map(describe).collect();
        local.reserve(page.iter().map(|section| section.id.len()).sum())?;
        Ok(Reply::Sections(page))
    }

    fn query(&self, query: Query, local: &mut Local) -> Outcome {
        require(self.has_active_replica, Error::NotExist)?;
        match query {
            Query::Status => Ok(Reply::Checkpoint(Status {
                attributes: self.attributes,
                sections: self.sections.len() as u32,
                memory_used: self.data_bytes as u32,
            })),
            Query::Sections { chosen, after } => self.list(chosen, after, local),
            Query::Read(elements) => self.read_vector(&elements, local),
        }
    }
}

/// All checkpoints.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Checkpoints(Directory<Checkpoint, Access>);

impl Checkpoints {
    pub(crate) fn apply(&mut self, caller: Caller, request: Request, now: Stamp, local: &mut Local) -> Outcome {
        match request {
            Request::Open { handle, name, create, access } => {
                self.open(caller.key(handle), access, name, create, now)?;
            }
            Request::Close(handle) => {
                self.0.resolve(caller.key(handle))?;
                self.0.close(caller.key(handle), now);
            }
            Request::Unlink(name) => {
                self.0.unlink(&name)?;
                local.removals.record(Removal::Checkpoint(name));
            }
            Request::SetRetention(handle, retention) => {
                let (id, _) = self.0.resolve(caller.key(handle))?;
                require(self.0.is_linked(id), Error::BadOperation)?;
                self.0.update(id, |checkpoint| checkpoint.attributes.retention = retention);
            }
            Request::Update(handle, update) => {
                let (id, access) = self.0.resolve(caller.key(handle))?;
                require(access.can_write, Error::Access)?;
                let limit = self.0.get(id)?.size().saturating_add(self.0.room());
                return self.0.edit(id, |checkpoint| checkpoint.update(update, limit, now.wall));
            }
            // a query is in the order only so that it sees all earlier writes
            Request::Query(..) if caller.node != local.node() => {}
            Request::Query(handle, query) => {
                let (id, access) = self.0.resolve(caller.key(handle))?;
                require(access.can_read || !matches!(query, Query::Read(_)), Error::Access)?;
                return self.0.get(id)?.query(query, local);
            }
        }
        Ok(Reply::Done)
    }

    fn open(
        &mut self,
        key: Key,
        access: Access,
        name: Name,
        create: Option<Attributes>,
        now: Stamp,
    ) -> Result<(), Error> {
        if let Some(wanted) = create {
            require(
                wanted.size <= wanted.max_section_size.saturating_mul(wanted.max_sections.into()),
                Error::InvalidParam,
            )?;
            if let Ok(id) = self.0.find(&name) {
                // the retention may have been changed since the creation
                require(
                    wanted == Attributes { retention: wanted.retention, ..self.0.get(id)?.attributes },
                    Error::Exist,
                )?;
            }
        }
        self.0.open(key, access, name, create.map(|attributes| Checkpoint::new(attributes, now.wall))).map(drop)
    }

    pub(crate) fn owners(&self) -> impl Iterator<Item = Owner> {
        self.0.owners()
    }

    pub(crate) fn close_owner(&mut self, owner: Owner, now: Stamp) {
        for key in self.0.handles_of(owner) {
            self.0.close(key, now);
        }
    }

    /// Returns the next end of a checkpoint on the steady clock, and that of a section on the other.
    pub(crate) fn next_expiry(&self) -> Stamp {
        Stamp { steady: self.0.next_end(), wall: self.0.next_expiry() }
    }

    pub(crate) fn expire(&mut self, now: Stamp) {
        self.0.remove_ended(now);
        self.0.expire_parts(now.wall, Checkpoint::expire);
    }

    /// Adds the loser's checkpoints. Its handles of a name that both sides have lead to our checkpoint.
    pub(crate) fn merge(&mut self, mut loser: Checkpoints, lag: Time, removals: &BTreeSet<Removal>, local: &mut Local) {
        for removal in removals {
            if let Removal::Checkpoint(name) = removal {
                loser.0.follow_unlink(&self.0, name);
            }
        }

        self.0.merge(loser.0, lag, local, |ours, theirs, _| ours.sections == theirs.sections);
    }
}
