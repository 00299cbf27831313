//! Changes a CIB: performs an operation, then the steps that all changes share (`cib_perform_op()`).

use crate::{
    Access, CallOptions, Cib, CibError, Operation,
    difference::{needs_old_patchset, patch_error},
    merge::{Data, Increments, Merger, delete_targets, find_target},
    section, stored,
};
use core_cib_model::values::evaluate_increment;
use core_types::{Change as Since, Release};
use core_xml::{Document, Element, Patchset, Touched, Version, is_cib_digest};

/// The origin of a request, for the attributes that record the last change.
#[derive(Clone, Copy, Debug, Default)]
pub struct Origin<'a> {
    /// Name of the node.
    pub host: &'a str,
    /// Name of the client.
    pub client: Option<&'a str>,
    /// Name of the client's user.
    pub user: Option<&'a str>,
    /// Time of the request in the format of `cib-last-written`.
    pub time: &'a str,
}

/// A request that changes a CIB.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// The operation.
    pub operation: Operation,
    /// Name of a section, or an XPath.
    pub section: Option<&'a str>,
    /// Options of the operation.
    pub options: CallOptions,
    /// The element that the operation uses.
    pub data: Option<Data<'a>>,
    /// Expected digest of the data when the whole CIB is replaced.
    pub digest: Option<&'a str>,
    /// The origin of the request.
    pub origin: Origin<'a>,
    /// The user's access rules; `None` if no rules apply.
    pub access: Option<&'a Access>,
    /// Newest schema that an upgrade may use.
    pub newest_schema: Option<&'a str>,
}

/// Whether the change increments the CIB's version or takes the version from the request's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Versioning {
    /// Incremented.
    Managed,
    /// Taken from the data.
    Given,
}

/// The result of a successful request.
#[derive(Clone, Debug)]
pub struct Change {
    /// The patchset; `None` if nothing changed.
    pub patch: Option<Document>,
    /// Whether `/cib/configuration` changed.
    pub configuration: bool,
    /// Whether anything changed that a restart must keep.
    pub is_stored: bool,
    /// Whether a setting changed although the epochs stayed. Upstream does not count attributes of the root, and before 2.1.9
    /// neither new elements without attributes nor what `CAN_CREATE` adds.
    pub lacks_epoch: bool,
}

/// The result of a failed request.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The error for the reply.
    pub error: CibError,
    /// `<failed>`, if upstream adds it to the reply, or the output for [`crate::refusal_reason`].
    pub answer: Option<Box<Document>>,
    /// The resulting CIB if it does not match its schema. Tools show it.
    pub rejected: Option<Box<Document>>,
    /// The patchset, if the change was refused after it was computed. Subscribers receive it.
    pub patch: Option<Box<Document>>,
}

impl From<CibError> for Failure {
    fn from(error: CibError) -> Failure {
        Failure { error, answer: None, rejected: None, patch: None }
    }
}

/// The result of an upgrade to a newer schema.
#[derive(Clone, Debug)]
pub struct Upgraded {
    /// The transformed CIB; `None` if the CIB is valid without changes.
    pub transformed: Option<Document>,
    /// Name of the new schema; `None` if it stays the same.
    pub schema: Option<String>,
}

/// The available schemas.
pub trait Schemas {
    /// Returns whether a CIB matches the schema that it names. A CIB that names none is valid.
    fn is_valid(&self, cib: &Document) -> bool;

    /// Returns whether a CIB still matches its schema. It must have matched before the changes that its document
    /// tracks.
    fn is_still_valid(&self, cib: &Document) -> bool {
        self.is_valid(cib)
    }

    /// Returns whether a schema allows attributes for the origin of a change: all do from `pacemaker-1.2` on.
    fn allows_change_origin(&self, schema: &str) -> bool;

    /// Returns the release of this node's pacemaker. CIBs with a newer feature set are refused.
    fn release(&self) -> Release {
        Release::OLDEST
    }

    /// Upgrades a CIB to the newest schema, at most `newest`. Returns `None` if there is nothing to upgrade.
    ///
    /// # Errors
    /// [`CibError::Schema`] or [`CibError::Transform`].
    fn upgrade(&self, cib: &Document, newest: Option<&str>) -> Result<Option<Upgraded>, CibError>;
}

impl Cib {
    /// Performs a request completely or not at all.
    ///
    /// # Errors
    /// [`Failure`] with the reason.
    pub fn change(
        &mut self,
        request: &Request<'_>,
        versioning: Versioning,
        schemas: &dyn Schemas,
    ) -> Result<Change, Failure> {
        self.perform_and_finish(request, versioning, schemas, |cib| cib.perform(request, schemas))
    }

    /// Replaces this CIB by `outcome`, a result computed elsewhere, and completes the change.
    ///
    /// # Errors
    /// [`Failure`] with the reason.
    pub fn apply_result(
        &mut self,
        outcome: &Document,
        request: &Request<'_>,
        versioning: Versioning,
        schemas: &dyn Schemas,
    ) -> Result<Change, Failure> {
        self.perform_and_finish(request, versioning, schemas, |cib| {
            cib.document.replace(cib.document.root(), outcome, outcome.root());
            Ok(())
        })
    }

    /// Performs only a request's operation. The caller handles access rules, the version and the schema.
    ///
    /// # Errors
    /// [`Failure`] with the reason.
    pub fn perform_unchecked(&mut self, request: &Request<'_>, schemas: &dyn Schemas) -> Result<(), Failure> {
        self.valid_schema = None;
        self.document.track();
        let done = self.perform(request, schemas);
        match done {
            Ok(()) => self.document.accept_changes(),
            Err(_) => self.document.revert(),
        }
        done
    }

    /// Runs `perform`, checks its changes against the user's access rules, and completes them with [`Cib::finish`].
    /// Reverts the CIB if any step fails.
    fn perform_and_finish(
        &mut self,
        request: &Request<'_>,
        versioning: Versioning,
        schemas: &dyn Schemas,
        perform: impl FnOnce(&mut Cib) -> Result<(), Failure>,
    ) -> Result<Change, Failure> {
        let before = self.copy_root();
        let allowed = request.access.map(|access| access.evaluate(&self.document)).transpose()?;
        self.document.track();
        let done = perform(self).and_then(|()| {
            if let Some(allowed) = allowed {
                allowed.check_changes(&self.document)?;
            }
            self.finish(request, versioning, schemas, &before)
        });
        match done {
            Ok(change) => {
                self.document.accept_changes();
                self.set_default_schema(request);
                Ok(change)
            }
            Err(failure) => {
                self.document.revert();
                Err(failure)
            }
        }
    }

    /// Applies the request's operation to the document. Does not revert after a failure. Operations that do not change
    /// a CIB fail with [`CibError::Invalid`].
    fn perform(&mut self, request: &Request<'_>, schemas: &dyn Schemas) -> Result<(), Failure> {
        let is_requested =
            request.operation == Operation::Modify && request.options.contains(CallOptions::SCORE_UPDATE);
        let is_evaluated = is_requested || !schemas.release().has(Since::IncrementsOnRequest);
        let increments = if is_evaluated { Increments::Evaluated } else { Increments::Stored };
        let by_xpath = request.options.contains(CallOptions::XPATH);
        let matches_nothing = section::matches_nothing(request.section, schemas.release());
        let data_name = request.data.and_then(|(data, element)| data.name(element));
        match request.operation {
            Operation::Bump => self.increment("epoch"),
            Operation::Erase => self.erase(schemas.release()),
            Operation::Upgrade => self.upgrade(request, schemas)?,
            Operation::ApplyPatch => {
                // without a patchset, nothing changes
                if let Some((data, element)) = request.data {
                    self.document
                        .apply(&data.extract(element), true)
                        .map_err(|error| patch_error(error, schemas.release()))?;
                }
            }
            // Creation does not support XPaths. It uses one as the name of a section, which does not exist.
            Operation::Modify | Operation::Replace | Operation::Delete if by_xpath => {
                self.perform_at_xpath(request, increments, schemas.release())?;
            }
            Operation::Modify if matches_nothing => return Err(CibError::Invalid.into()),
            Operation::Replace if matches_nothing && request.section != data_name => {
                return Err(CibError::Invalid.into());
            }
            Operation::Delete if matches_nothing && data_name.is_some() => {}
            Operation::Modify => self.modify(request, increments, schemas.release())?,
            Operation::Create => self.create(request, increments, schemas.release())?,
            Operation::Replace => self.replace(request)?,
            Operation::Delete => self.delete(request)?,
            _ => return Err(CibError::Invalid.into()),
        }
        Ok(())
    }

    /// Completes a change: sets the new version, computes the patchset and records the origin. Refuses a newer feature
    /// set or an older epoch. Checks the schema unless the request is for the status. `before` holds the root's
    /// attributes before the change.
    fn finish(
        &mut self,
        request: &Request<'_>,
        versioning: Versioning,
        schemas: &dyn Schemas,
        before: &Document,
    ) -> Result<Change, Failure> {
        let root = self.document.root();
        let release = schemas.release();
        if self.feature_set_above(release).is_some() {
            return Err(CibError::FeatureSet.into());
        }
        let (old, new) = (version(before, before.root()), version(&self.document, root));
        let is_older = (old.admin_epoch, old.epoch) > (new.admin_epoch, new.epoch);
        self.document.strip_text(root);
        if !release.has(Since::IncrementsOnRequest) {
            self.evaluate_increments(request.operation);
        }
        if release.has(Since::AllAdditionsCount) {
            self.document.count_new_nodes();
        }
        if versioning == Versioning::Managed && self.document.is_dirty() {
            self.document.raise_version();
        }
        let patchset = self.patchset(request, before, release);
        let configuration = patchset.as_ref().is_some_and(|patchset| patchset.configuration);
        let patch = patchset.map(|patchset| patchset.diff);
        if is_older {
            return Err(Failure { patch: patch.map(Box::new), ..CibError::OldData.into() });
        }
        if configuration {
            self.record_origin(request, schemas);
        }
        if request.section == Some("status") {
            self.valid_schema = self.valid_schema.take().filter(|_| !configuration);
        } else if !self.is_valid(schemas, before) {
            let rejected = Some(Box::new(self.document.extract(root)));
            return Err(Failure { rejected, patch: patch.map(Box::new), ..CibError::Schema.into() });
        }
        let has_new_setting = configuration || stored::has_uncounted_change(&self.document, before);
        let has_new_epoch = stored::has_new_epoch(&self.document, before);
        Ok(Change {
            patch,
            configuration,
            is_stored: has_new_setting || has_new_epoch,
            lacks_epoch: has_new_setting && !has_new_epoch,
        })
    }

    /// Returns the patchset of the change. It has format 1 if the CIB's feature set was older than 3.0.9. Changes in place always
    /// use format 2, because the reference then has no old copy to compare with.
    fn patchset(&self, request: &Request<'_>, before: &Document, release: Release) -> Option<Patchset> {
        if needs_old_patchset(before, release) && !request.options.contains(CallOptions::ZERO_COPY) {
            let mut old = self.document.clone();
            old.revert();
            self.document.patchset_v1(&old, &release.feature_set().to_string())
        } else {
            self.document.patchset((before, before.root()))
        }
    }

    /// Returns whether a changed CIB matches its schema. Remembers the schema after a match, so that later changes can
    /// use [`Schemas::is_still_valid`].
    fn is_valid(&mut self, schemas: &dyn Schemas, before: &Document) -> bool {
        let schema = self.document.attribute(self.document.root(), "validate-with");
        let was_valid = schema.is_some()
            && schema == before.attribute(before.root(), "validate-with")
            && schema == self.valid_schema.as_deref();
        let is_valid = if self.lacks_schema(schemas.release()) {
            false
        } else if was_valid {
            schemas.is_still_valid(&self.document)
        } else {
            schemas.is_valid(&self.document)
        };
        if is_valid && !was_valid {
            self.valid_schema = schema.map(str::to_owned);
        }
        is_valid
    }

    /// Evaluates increments such as `score++` in new elements, starting from 0. After a replacement, all elements count as new.
    fn evaluate_increments(&mut self, operation: Operation) {
        let replaced = operation == Operation::Replace;
        let all = || self.document.walk(self.document.root()).nodes().collect();
        let changed = || {
            self.document.touched().into_iter().filter_map(|touched| match touched {
                Touched::Created(node) | Touched::Attributes(node) => Some(node),
                Touched::Deleted { .. } => None,
            })
        };
        let nodes: Vec<Element> = if replaced { all() } else { changed().collect() };
        for node in nodes {
            let names = self.document.attributes(node);
            let values: Vec<(String, String)> = names
                .filter_map(|attribute| {
                    let value = evaluate_increment(attribute.name(), None, attribute.value())?;
                    Some((attribute.name().to_owned(), value))
                })
                .collect();
            for (name, value) in values {
                self.document.set_attribute(node, &name, &value);
            }
        }
    }

    /// Records the origin and time of a configuration change. Patches and digests omit them, so each node does it.
    fn record_origin(&mut self, request: &Request<'_>, schemas: &dyn Schemas) {
        if request.options.contains(CallOptions::NO_MTIME) {
            return;
        }
        let root = self.document.root();
        self.document.set_attribute(root, "cib-last-written", request.origin.time);
        let schema = self.document.attribute(root, "validate-with");
        if !schema.is_some_and(|schema| schemas.allows_change_origin(schema)) {
            return;
        }
        let Origin { host, client, user, .. } = request.origin;
        for (name, value) in [("update-origin", Some(host)), ("update-client", client), ("update-user", user)] {
            match value {
                Some(value) => self.document.set_attribute(root, name, value),
                None => self.document.remove_attribute(root, name),
            }
        }
    }

    /// Sets `validate-with` to `none` if it is missing, unless the request is for the status. Patches omit this change,
    /// so each node makes it.
    fn set_default_schema(&mut self, request: &Request<'_>) {
        let root = self.document.root();
        if request.section != Some("status") && self.document.attribute(root, "validate-with").is_none() {
            self.document.set_attribute(root, "validate-with", "none");
        }
    }

    /// Returns a `<cib>` with the root's attributes and without children.
    fn copy_root(&self) -> Document {
        let mut root = Document::new("cib");
        let top = root.root();
        for attribute in self.document.attributes(self.document.root()) {
            root.set_attribute(top, attribute.name(), attribute.value());
        }
        root
    }

    /// Increments a part of the version, such as `epoch` (`cib_update_counter()`). A missing part becomes 1.
    pub(crate) fn increment(&mut self, field: &str) {
        let root = self.document.root();
        let next = self.document.integer(root, field).map_or(1, |value| value.saturating_add(1));
        self.document.set_attribute(root, field, &next.to_string());
    }

    /// Replaces the CIB by an empty one with the same attributes and a higher admin epoch.
    fn erase(&mut self, release: Release) {
        let mut empty = Cib::empty("", 0, release).document;
        let top = empty.root();
        for attribute in self.document.attributes(self.document.root()) {
            empty.set_attribute(top, attribute.name(), attribute.value());
        }
        self.document.replace(self.document.root(), &empty, top);
        self.increment("admin_epoch");
    }

    /// Upgrades the CIB to a newer schema, increments `admin_epoch`, and sets `epoch` and `num_updates` to 1. Changes
    /// nothing if there is nothing to upgrade.
    fn upgrade(&mut self, request: &Request<'_>, schemas: &dyn Schemas) -> Result<(), CibError> {
        let Some(upgraded) = schemas.upgrade(&self.document, request.newest_schema)? else { return Ok(()) };
        if let Some(transformed) = &upgraded.transformed {
            self.document.replace(self.document.root(), transformed, transformed.root());
        }
        let root = self.document.root();
        if let Some(schema) = &upgraded.schema {
            self.document.set_attribute(root, "validate-with", schema);
        }
        self.increment("admin_epoch");
        self.document.set_attribute(root, "epoch", "1");
        self.document.set_attribute(root, "num_updates", "1");
        Ok(())
    }

    /// Merges the request's data into its section, and creates a missing section. With `MIXED_UPDATE`, then deletes all
    /// elements that have the attribute `__delete__`.
    fn modify(&mut self, request: &Request<'_>, increments: Increments, release: Release) -> Result<(), CibError> {
        let data = request.data.ok_or(CibError::Invalid)?;
        let section = self.section_or_new(request.section).ok_or(CibError::Invalid)?;
        self.merge_or_create(section, data, request.options, increments, release)?;
        if request.options.contains(CallOptions::MIXED_UPDATE) {
            let is_marked = |node: &Element| self.document.attribute(*node, "__delete__").is_some();
            for marked in self.document.walk(self.document.root()).nodes().filter(is_marked).collect::<Vec<_>>() {
                self.remove_if_attached(marked);
            }
        }
        Ok(())
    }

    /// Merges the data into the matching element from `top` down. Without a match, appends it to `top` if `CAN_CREATE`
    /// is set, and otherwise returns [`CibError::NotFound`].
    fn merge_or_create(
        &mut self,
        top: Element,
        data: Data<'_>,
        options: CallOptions,
        increments: Increments,
        release: Release,
    ) -> Result<(), CibError> {
        if Merger::new(increments).merge_into_match(&mut self.document, top, data)? {
            Ok(())
        } else if options.contains(CallOptions::CAN_CREATE) {
            if release.has(Since::AllAdditionsCount) {
                self.document.insert_copy(top, None, data.0, data.1);
            } else {
                self.document.append_uncounted_copy(top, data.0, data.1);
            }
            Ok(())
        } else {
            Err(CibError::NotFound)
        }
    }

    /// Adds the request's element to its section, or its children if it is the section itself. Stops at the first
    /// error, which `<failed>` describes. A request for the whole CIB is handled as a modification.
    fn create(&mut self, request: &Request<'_>, increments: Increments, release: Release) -> Result<(), Failure> {
        let (data, element) = request.data.ok_or(CibError::Invalid)?;
        let name = data.name(element).unwrap_or_default();
        let is_whole_cib = matches!(request.section, None | Some("all" | "cib")) || name == "cib";
        let matches_nothing = section::matches_nothing(request.section, release);
        if is_whole_cib && !matches_nothing {
            return Ok(self.modify(&Request { section: None, ..*request }, increments, release)?);
        }
        let section =
            section::find(&self.document, request.section).filter(|_| !matches_nothing).ok_or(CibError::Invalid);
        let added = if Some(name) == request.section { data.elements(element).collect() } else { vec![element] };
        let mut merger = Merger::new(increments);
        for element in added {
            let outcome = section.and_then(|section| {
                merger.add(&mut self.document, section, (data, element))?;
                request
                    .access
                    .map_or(Ok(()), |access| access.check_new_element(&self.document, section, (data, element)))
            });
            if let Err(error) = outcome {
                return Err(Failure {
                    answer: Some(Box::new(failure_report((data, element), error, release))),
                    ..error.into()
                });
            }
        }
        Ok(())
    }

    /// Replaces the whole CIB, or the first element that matches the request's data. Returns [`CibError::OldData`] for
    /// a whole CIB with an older version or a wrong digest, and [`CibError::NotFound`] without a match.
    pub(crate) fn replace(&mut self, request: &Request<'_>) -> Result<(), CibError> {
        let (data, element) = request.data.ok_or(CibError::Invalid)?;
        let name = data.name(element).unwrap_or_default();
        if name.eq_ignore_ascii_case("cib") {
            if request.digest.is_some_and(|digest| !is_cib_digest(data, element, digest)) {
                return Err(CibError::OldData);
            }
            let known = Version { admin_epoch: -1, epoch: -1, num_updates: -1 };
            let current = Version::of(&self.document, self.document.root(), known);
            if Version::of(data, element, known) < current {
                return Err(CibError::OldData);
            }
            // Each join sends a peer's CIB, which has a digest. Usually only the time of its last write differs.
            if request.digest.is_some() && self.document.has_content_of(data, element) {
                self.document.replace_root_attributes(data, element);
            } else {
                self.document.replace(self.document.root(), data, element);
            }
            return Ok(());
        }
        let whole = request.section == Some("all") || request.section.is_some_and(|section| section == name);
        let section = if whole { None } else { request.section };
        let top = section::find(&self.document, section).ok_or(CibError::NotFound)?;
        let target = find_target(&self.document, top, (data, element), false).ok_or(CibError::NotFound)?;
        self.document.replace(target, data, element);
        Ok(())
    }

    /// Deletes the first element that matches the request's data. If the data is the section itself, does so for each
    /// of its children. Missing elements are no error.
    fn delete(&mut self, request: &Request<'_>) -> Result<(), CibError> {
        let (data, element) = request.data.ok_or(CibError::Invalid)?;
        let section = section::find(&self.document, request.section);
        let of_section = data.name(element) == request.section;
        let targets: Vec<Element> = if of_section { data.elements(element).collect() } else { vec![element] };
        if let Some(section) = section {
            delete_targets(&mut self.document, section, data, &targets);
        }
        Ok(())
    }

    /// Deletes an element, unless it was deleted together with its parent.
    pub(crate) fn remove_if_attached(&mut self, element: Element) {
        if self.document.is_attached(element) {
            self.document.remove(element);
        }
    }
}

/// Returns the version in an element's attributes. Missing parts are 0.
fn version(document: &Document, node: Element) -> Version {
    Version::of(document, node, Version::default())
}

/// Creates `<failed>` with the rejected element and the reason.
fn failure_report((data, element): Data<'_>, error: CibError, release: Release) -> Document {
    let mut failed = Document::new("failed");
    let update = failed.append_element(failed.root(), "failed_update");
    failed.insert_copy(update, None, data, element);
    let texts = [
        ("id", data.id(element).unwrap_or_default()),
        (
            if release.has(Since::RefusalsAreShort) { "object-type" } else { "object_type" },
            data.name(element).unwrap_or_default(),
        ),
        ("operation", Operation::Create.name()),
    ];
    for (name, value) in texts {
        failed.set_attribute(update, name, value);
    }
    failed.set_attribute(update, "reason", &error.to_string());
    failed
}
