//! What upstream changed after pacemaker 2.1.5, as far as other nodes or programs can notice it.

/// Declares the changes. Each has the first release with it, or one such release for each series. A fix that only Systole has
/// has none.
macro_rules! changes {
    ($($(#[$doc:meta])+ $name:ident $(: $($first:expr),+)?;)+) => {
        /// A difference between releases of pacemaker. See [`super::Release::has`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Change {
            $($(#[$doc])+ $name,)+
        }

        impl Change {
            pub(super) const fn first_releases(self) -> &'static [[u16; 3]] {
                match self {
                    $(Change::$name => &[$($($first),+)?],)+
                }
            }
        }
    };
}

changes! {
    // the daemons

    /// `in_ccm` and `crmd` of a node's state hold the time at which it joined, or 0.
    TimesInNodeState: [2, 1, 7];
    /// Alerts and their recipients have the meta-attribute `enabled`.
    AlertsCanBeDisabled: [2, 1, 6];
    /// A remote node keeps its attributes if only the host of its connection was lost. All controllers learn that host.
    RemoteAttributesOutliveHost: [2, 1, 6];
    /// A remote node's `PCMK_node_start_state` applies.
    RemoteStartState: [2, 1, 7];
    /// The controller learns about replaced nodes and states from patches. The CIB manager no longer reports a replacement.
    ControllerWatchesPatches: [2, 1, 7];
    /// The executor's protocol is 1.2, with which remote nodes fetch newer schemas.
    RemoteNodesFetchSchemas: [2, 1, 8];
    /// Connections to remote nodes and from remote clients use X.509 certificates if these are configured.
    Certificates: [3, 0, 0];
    /// Remote clients of the CIB manager need a pre-shared key if the file with these keys exists.
    KeysForCibClients: [3, 0, 2];
    /// IPC messages have another header. Long ones come in parts instead of compressed.
    MessagesComeInParts: [3, 0, 1];
    /// Alert agents no longer get the variables `CRM_notify_*`.
    NoOldAlertVariables: [3, 0, 0];
    /// A fence agent without the parameters `port` and `plug` gets its target only as `nodename`.
    NoDefaultHostArgument: [3, 0, 0];
    /// The fencer logs its total timeout with a unit. Pacemaker's tests search for that line.
    TotalTimeoutHasUnit: [2, 1, 8];
    /// The fencer's option `--stand-alone` only leaves out the CIB manager, and no longer the cluster.
    StandAloneFencerHasPeers: [3, 0, 0];
    /// A secret is its whole file, and not only the first 254 bytes of the first line.
    SecretsAreWholeFiles: [3, 0, 1];
    /// Fence agents no longer get the target's `nodeid`.
    NoNodeIdForAgents: [3, 0, 1];
    /// In a fencer's list of devices, the flags for `on` and `status` have other values.
    SupportFlagsAreRenumbered: [3, 0, 1];
    /// `pcmk_host_map` has no escapes, and its ports may contain `:` and `=`.
    PlainHostMaps: [3, 0, 2];
    /// A name in `pcmk_delay_base` must be the target's whole name.
    DelaysNeedWholeNames: [3, 0, 2];
    /// A random fencing delay can be as long as `pcmk_delay_max`, and not only a second less.
    DelaysReachTheirMaximum: [3, 0, 2];
    /// The start or stop of a systemd unit ends with its job, and no longer with a check after a pause.
    UnitsEndWithJobs: [2, 1, 10], [3, 0, 1];
    /// Attribute managers announce that they confirm a message on request.
    AttributesAreConfirmed: [2, 1, 6];
    /// The attribute writer restores its values after a client that is no part of pacemaker has changed the status.
    ForeignValuesAreOverwritten: [2, 1, 7];
    /// Attribute managers announce that they can remove a node's values and keep the node.
    RemovalCanKeepNode: [2, 1, 8];
    /// Attribute managers announce that they no longer know the task `flush`.
    FlushIsGone: [3, 0, 0];
    /// The CIB manager evaluates `++` and `+=` only if the request has the option for it, and only in existing attributes.
    IncrementsOnRequest: [2, 1, 8];
    /// A CIB that a DC sends with `cib_force_replace` replaces one with a higher `num_updates`.
    SyncCanBeForced: [3, 0, 4];
    /// A modification of the CIB can no longer remove attributes with `__delete__`.
    MixedUpdatesAreGone: [3, 0, 0];
    /// An element that a modification adds with `cib_can_create`, or that has no attributes, counts as a change.
    AllAdditionsCount: [2, 1, 9];
    /// The metadata that pacemaker makes for agents has no document type, and its times have units.
    MadeMetadataHasUnits: [3, 0, 0];
    /// The executor sets `OCF_OUTPUT_FORMAT` itself, so that agents on remote nodes have it, too.
    ExecutorSetsOutputFormat: [2, 1, 6];
    /// In a bundle's `pcmk-init.env`, quotes and backslashes work as in a shell.
    ContainerVariablesAreShellWords: [3, 0, 2];
    /// Without a DC, the local controller answers a ping for the DC, and names no node.
    PingsNeedNoDc: [2, 1, 9];
    /// Agents no longer get `PCMK_mcp` and `PCMK_quorum_type`.
    NoOldAgentVariables: [3, 0, 0];
    /// An offset from UTC may follow a time directly, as in `12:00+02:00`. Earlier releases ignore such an offset.
    OffsetsNeedNoSpace: [3, 0, 2];
    /// The C API has the state `remote` for `pacemakerd`.
    LauncherStateRemote: [2, 1, 6];
    /// In the C API, a resource has more methods, the first of which is `active_node`.
    MoreResourceMethods: [2, 1, 6];
    /// The C API flags the container of a bundle's replica.
    ReplicaContainersAreFlagged: [2, 1, 6];
    /// The callback of `mainloop_child_add()` no longer gets the process id.
    ChildCallbacksLackPid: [3, 0, 2];
    /// `services_action_user()` returns `-ENOENT` instead of `-EINVAL` for an unknown user.
    UnknownUserIsNotFound: [3, 0, 2];
    /// `pcmk_rc_cib_corrupt` becomes the exit status of an invalid configuration.
    CorruptCibIsBadConfiguration: [3, 0, 1];
    /// libstonithd ignores the namespace when it reads an agent's metadata or validates a device.
    AgentNamespacesAreIgnored: [3, 0, 1];
    /// The callback for a child learns of a core dump, and gets no signal for a process that is not a child.
    ChildEndsAreExact: [3, 0, 4];
    /// A program's own IPC server uses shared memory, whatever it or `PCMK_ipc_type` asks for.
    ServersUseSharedMemory: [3, 0, 4];
    /// `pcmk_get_ra_caps()` says which agents tools can run directly.
    AgentsRunFromTools: [2, 1, 9];
    /// `pcmk_parse_interval_spec()` returns `pcmk_rc_bad_input` for a text that is no length of time.
    BadIntervalsAreBadInput: [3, 0, 2];
    /// `pcmk_copy_time()` and `pcmk_cluster_disconnect()` fail for null.
    NullArgumentsFail: [3, 0, 4];
    /// The C API writes microseconds in times on request.
    TimesHaveMicroseconds: [2, 1, 6];
    /// A new CIB has `admin_epoch` before `epoch`.
    AdminEpochComesFirst: [3, 0, 2];
    /// A CIB must name its schema.
    SchemaIsRequired: [3, 0, 0];
    /// Patches never have format 1.
    OldPatchesAreGone: [3, 0, 0];
    /// The scheduler's reply does not say whether there were errors and warnings.
    RepliesWithoutProblems: [3, 0, 0];
    /// `pacemakerd --features` lists `lsb` and `service`, and neither `nagios` nor `remote`.
    NewFeatureNames: [3, 0, 0];

    // the tools

    /// `crm_attribute --pattern` changes permanent attributes and options, too.
    PatternsChangeAllSections: [2, 1, 6];
    /// `cibadmin` and `crm_shadow` report errors as the other tools do, and `crm_shadow` gives shorter instructions.
    CibToolsNameThemselves: [2, 1, 6];
    /// If `crm_verify`, `crm_rule` or `crmadmin` cannot read the CIB, the exit code names the cause.
    UnreadCibHasItsCause: [2, 1, 6];
    /// `crm_mon` has the launcher's state and the local node in its summary. Only its console follows changes by default.
    SummaryNamesItsSource: [2, 1, 6];
    /// The status has the descriptions of all kinds of resources, in brackets.
    DescriptionsAreShown: [2, 1, 6];
    /// The history of fencing has microseconds.
    FencingHasMicroseconds: [2, 1, 6];
    /// `attrd_updater --update` passes on `--delay`.
    UpdatesHaveDelay: [2, 1, 7];
    /// The status has the feature set only of nodes that have joined.
    FeatureSetNeedsJoin: [2, 1, 7];
    /// There are result codes below -1033.
    MoreResultCodes: [2, 1, 7];
    /// There are codes for a missing DC and for a message in parts.
    CodeForMissingDc: [3, 0, 1];
    /// There are codes for an internal error of Corosync and for a wrong digest.
    CodeForWrongDigest: [3, 0, 2];
    /// libpacemaker's list of scores has the title "assignment scores".
    ScoresAreForAssignment: [2, 1, 7];
    /// Each text in a fence agent's metadata has a line of its own.
    MetadataTextsHaveLines: [2, 1, 7];
    /// libpacemaker's reports name their sections as the tools' XML does, and have the real exit code.
    LibraryReportsLikeTools: [2, 1, 8];
    /// `crm_ticket` and `crm_mon` show tickets alike, and a change without `--force` counts as unsafe.
    TicketToolHasFormats: [2, 1, 8];
    /// `crm_resource` has new words for bans and deletions, and shows the attribute of each colocation.
    ResourceToolHasNewWords: [2, 1, 8];
    /// `crm_verify` reports problems as errors of its output, ignores those of the cluster's state, and has a new summary.
    VerifyListsProblems: [3, 0, 0];
    /// `cibadmin` shows neither an invalid file nor what a user may not create. A report of a failure has `object-type`.
    RefusalsAreShort: [2, 1, 8];
    /// `crm_resource` says so if it cannot read the CIB.
    UnreadCibIsReported: [3, 0, 0];
    /// A failed connection to a daemon is one line of a tool, and a missing answer of the controller counts as unsatisfied.
    ConnectionErrorsAreShort: [3, 0, 0];
    /// `crm_resource` lists the class `service` before `lsb`, and reports a list without agents as an error of its output.
    AgentListsAreReworked: [3, 0, 0];
    /// Times of failed operations have `1m` in place of `60s`, and likewise for other units.
    TimesHaveSingleUnits: [3, 0, 0];
    /// `crmadmin --dc_lookup` fails if there is no DC.
    MissingDcIsAnError: [3, 0, 1];
    /// `cibadmin` queries by default, prints a digest without a label, and has new words for a failed request. `crm_diff`
    /// always refuses `--cib` with `--no-version`.
    CibToolsAreReworked: [3, 0, 2];
    /// An empty `CIB_file`, `CIB_port` or related variable counts as unset.
    EmptyVariablesAreUnset: [2, 1, 9];
    /// `crm_rule` does not mention the moon.
    MoonIsUnmentioned: [3, 0, 0];
    /// `crm_shadow --reset` needs `--force`.
    ShadowResetNeedsForce: [3, 0, 0];
    /// The status calls the policy `suicide` `fence`.
    SuicideIsShownAsFence: [3, 0, 0];
    /// `crm_node` reports errors as the other tools do, gives 0 without quorum, and ends no list with a space.
    NodeToolHasFormats: [2, 1, 7];
    /// The tools find `container-attribute-target` among an agent's parameters.
    ToolsFollowAttributeTarget: [2, 1, 8];
    /// Lines with an attribute have single spaces, and escapes for quotes and line breaks.
    AttributeLinesAreEscaped: [2, 1, 8];
    /// `attrd_updater --query` shows the local node by default, and not all nodes.
    QueriesAreLocal: [3, 0, 0];
    /// The id of a new attribute has a dot for each character that XML forbids there.
    AttributeIdsAreValid: [3, 0, 0];
    /// The list of options has neither `remove-after-stop` nor the action `poweroff`.
    OldOptionsAreUnlisted: [3, 0, 0];
    /// A duration without a length, such as `PT` or `PT0S`, is invalid.
    EmptyDurationsAreInvalid: [3, 0, 0];
    /// Dates before the year 1 are invalid.
    YearsArePositive: [2, 1, 9];
    /// A year alone is a date, and means its first day.
    YearsAreDates: [3, 0, 4];
    /// The first day and the first year of an interval count. In earlier releases, `P1D` means 0 seconds.
    IntervalsCountAllDays: [3, 0, 4];
    /// In a request to the CIB, an XPath that selects an attribute or a comment no longer means its element.
    XPathsSelectAttributes: [3, 0, 1];
    /// In a request to the CIB, an unknown section no longer means the whole CIB.
    UnknownSectionsMatchNothing: [3, 0, 1];
    /// A replacement may select the whole CIB with an XPath.
    XPathsReplaceRoot: [3, 0, 4];
    /// After a transaction's first change, each of its requests raises the version, even one that changes nothing.
    TransactionsCountAllRequests: [3, 0, 4];
    /// A version in a patch needs all three parts. A patch for a later version fails like any other that does not fit.
    PatchVersionsAreStrict: [3, 0, 2];
    /// `cibadmin --update-status` has a client name of its own, whose changes do not make the nodes join again.
    StatusEditorIsTrusted: [3, 0, 3];
    /// `crm_resource` has new words for wrong command lines, and `--fail` only pretends with a file.
    ResourceToolChecksOptions: [3, 0, 1];
    /// `stonith_admin` refuses a timeout that is negative or too long.
    FenceToolChecksTimeout: [3, 0, 1];
    /// Each word in a list of node types must be a whole type.
    NodeTypesAreWholeWords: [3, 0, 2];
    /// `crm_verify` no longer calls a configuration invalid that only has warnings.
    WarningsNeedAttention: [3, 0, 2];
    /// `crm_shadow --diff` has words for a missing digest.
    MissingDigestIsNamed: [3, 0, 2];

    // the scheduler: fixes for all releases, see `Change::is_for_all`

    /// A monitor that is still recorded as pending after a stop does not stop other instances of its clone.
    LeftoverMonitorsAreHarmless: [2, 1, 6];
    /// A result that has expired does not change the state of its resource.
    ExpiredResultsAreIgnored: [2, 1, 6];
    /// A node that has a state but no name yet counts as seen, and is not fenced.
    NamelessNodesAreSeen: [2, 1, 7];
    /// Live migrations, unfencing and the connections of remote nodes do not wait for themselves.
    TransitionsDoNotWaitForThemselves;
    /// A monitor's failure is cleared at its expiry even if it has no fail count, and a fail count even without a history.
    UncountedFailuresExpire;
    /// A resource does not start beside a clone instance that it needs and that cannot start.
    DependentsAvoidBlockedInstances;
    /// An instance of an anonymous clone does not leave its node to another one.
    InstancesKeepTheirNodes;
    /// An instance that is demoted and promoted again gets its monitor back in the same transition.
    PromotionsRestartMonitors;
    /// The stop on the source of a finished migration does not cancel a reload on its target.
    ReloadsOutliveMigrations;
    /// The scheduler has the safeguards that apply to a plain CIB, and lists the option that turns safeguards off.
    SchedulerHasSafeguards;

    // the scheduler: placement

    /// Members and instances have their collectives' colocations before they are assigned.
    InheritedColocations: [2, 1, 6];
    /// In a chain of colocations, the scores of all links weaken a preference.
    ChainsWeakenPreferences: [2, 1, 6];
    /// Mandatory colocations are applied before optional ones.
    MandatoryColocationsFirst: [2, 1, 6];
    /// A bundle counts as active on the hosts of its containers, and not inside them.
    BundlesRunOnHosts: [2, 1, 6];
    /// A resource that is not sticky makes way for one that avoids it and can run on one node only.
    AntiColocationsBeatStickiness: [2, 1, 7];
    /// The colocations of a group's inner members count for the whole group.
    InnerMembersCount: [2, 1, 7];
    /// A part that has colocations already inherits only the first one of its collective, once for each.
    FirstInheritedColocationRepeats: [2, 1, 7];
    /// A running instance moves only if the others leave a better node free. Instances inherit all colocations.
    InstancesDoNotShuffle: [2, 1, 7];
    /// A negative colocation with a role applies to that role, and not to the other ones.
    AntiColocationsMatchRoles: [2, 1, 7];
    /// Colocations with roles apply to the resources inside bundles.
    BundlesHaveRoles: [2, 1, 7];
    /// A promotion score on a container's host is that of the host where it will run.
    PromotionScoresFromNextHost: [2, 1, 7];
    /// The preferences of a colocated inner member include its group's locations.
    InnerMembersHaveGroupLocations: [2, 1, 8];
    /// A colocation counts once for the promotion of an instance, also if that is a group.
    PromotionColocationsCountOnce: [2, 1, 8];
    /// An inactive instance has the promotion score `-INFINITY`.
    InactiveInstancesRankLast: [2, 1, 8];
    /// A kind of capacity that a node does not have becomes negative at its first use, and not 0.
    MissingCapacityIsZero: [2, 1, 9];
    /// A location rule with `or` no longer adds the node's own score, and one for the role `Started` is for all roles.
    PlainLocationRules: [2, 1, 8];
    /// A location rule leaves a node alone whose `score-attribute` is missing or no score, instead of banning it.
    MissingScoresAreIgnored: [3, 0, 0];
    /// A colocation of two promoted roles uses its `node-attribute`.
    PromotedRolesMeetByAttribute: [3, 0, 2];

    // the scheduler: actions

    /// A group's member starts only after an active later one has stopped.
    MembersStartAfterLaterStops: [2, 1, 6];
    /// Interleaved bundles order the resource inside a container where it is meant, and not the container.
    InterleavingFindsContent: [2, 1, 6];
    /// Each instance of an ordered clone waits for all earlier ones, and not only for its neighbour.
    OrderedInstancesWaitForAll: [2, 1, 7];
    /// A cloned fence device waits for the probes of all instances, as other clones do.
    ClonedDevicesAreProbedAlike: [2, 1, 6];
    /// A probe that cannot run keeps all inactive instances of its clone from starting, even if its own instance is active.
    InactiveInstancesAwaitAllProbes: [2, 1, 6];
    /// The kind of an order between sets follows from the first set's action.
    SetsOrderByFirstAction: [2, 1, 6];
    /// An asymmetric order blocks a required stop even if the resource seems stopped.
    AsymmetricOrdersBlockRequiredStops: [2, 1, 6];
    /// A clone with exclusive discovery is not probed on nodes for which it has no score.
    ExclusiveClonesSkipOtherNodes: [2, 1, 7];
    /// An action carries the `on-fail` that applies to it, and not the configured one.
    EffectiveOnFailIsPassed: [2, 1, 7];
    /// What the scheduler sets for an action, such as `record-pending`, replaces the configured value.
    ActionsOverrideMeta: [2, 1, 8];
    /// Fence actions no longer carry the node's attributes.
    FencingWithoutAttributes: [3, 0, 0];

    // the scheduler: options and history

    /// A node's utilization can be in its state, too.
    TransientUtilization: [2, 1, 6];
    /// The codes for a degraded resource mean success in all operations, and not only in monitors.
    DegradedAlwaysSucceeds: [2, 1, 6];
    /// A pending operation does not count if it has failed since.
    FailuresEndPending: [2, 1, 6];
    /// Where later sets of attributes replace earlier ones, the highest score wins.
    HighestSetWins: [2, 1, 7];
    /// Rules in an operation's meta-attributes can test node attributes, until [`Change::StrictRulesInSets`].
    NodeRulesInOperations: [2, 1, 7];
    /// The option `node-pending-timeout` exists.
    NodePendingTimeout: [2, 1, 7];
    /// The attribute `terminate` comes before all other reasons to fence a node.
    TerminateComesFirst: [2, 1, 7];
    /// An operation's timeout of 0 means the default.
    ZeroTimeoutIsDefault: [2, 1, 8];
    /// `no-quorum-policy` knows `fence`, the new name of `suicide`.
    QuorumPolicyFence: [2, 1, 9];
    /// The collectives of an unmanaged resource count as active on its node even if that is offline.
    UnmanagedParentsAreActive: [2, 1, 10], [3, 0, 1];
    /// The option `fence-remote-without-quorum` exists.
    FenceRemoteWithoutQuorum: [2, 1, 10], [3, 0, 1];
    /// `concurrent-fencing` is true by default.
    ConcurrentFencing: [3, 0, 0];
    /// Among the meta-attributes of an operation and the attributes in a node's state, the first value counts.
    FirstValueWins: [3, 0, 0];
    /// `globally-unique` is true by default if `clone-node-max` is above 1.
    ManyPerNodeMeansUnique: [3, 0, 0];
    /// A negative `migration-threshold` means the default, and not 1.
    NegativeThresholdIsDefault: [3, 0, 0];
    /// Only the results of known operations with valid codes change the state of a resource.
    OnlyKnownResultsCount: [3, 0, 0];
    /// A result that names no node is only from the same node as another one that names none.
    ResultsNameTheirNodes: [3, 0, 0];
    /// The attribute `probe_complete` of very old clusters is ignored.
    ProbeCompleteIsIgnored: [3, 0, 0];
    /// Fail counts are read by operation, whichever feature set the CIB has.
    FailCountsAlwaysByOperation: [3, 0, 0];
    /// In sets of values, invalid rules are false, and an expression about an agent needs no provider.
    StrictRulesInSets: [3, 0, 0];
    /// `fence-remote-without-quorum` is false by default.
    RemoteFencingNeedsQuorum: [3, 0, 1];
    /// Options have `fencing` in place of `stonith`, and `removed` in place of `orphan`. The old names still count.
    NewOptionNames: [3, 0, 2];

    // the scheduler: wording

    /// Resources in maintenance are shown as such, and not as unmanaged.
    MaintenanceIsShown: [2, 1, 6];
    /// Scores, summaries and simulations have the words of 3.0.
    NewWording: [2, 1, 8];
    /// There are warnings about `#default`, old names of roles, the `ordering` of sets, and orders that make a guest wait for its content.
    MoreWarnings: [2, 1, 8];
    /// The first transition has the number 1.
    TransitionsCountFromOne: [2, 1, 9];
    /// The exit codes of agents have the words of pacemaker's own exit codes.
    NewExitWords: [3, 0, 0];
    /// A simulation records the node of each result, and an infinite fail count after a fatal failure.
    SimulationsRecordAsControllers: [3, 0, 0];
    /// The list of capacities leaves out the nodes of bundles.
    BundleNodesShowNoCapacity: [3, 0, 1];
    /// A bundle is not unique if its `control-port` leaves room for only one replica on a host.
    ControlPortEndsUniqueness: [3, 0, 4];
}

impl Change {
    /// Returns whether Systole has a fix in older releases, too. Such a fix only changes an order or avoids a harmful action, so
    /// that no healthy resource moves when another node becomes the DC.
    pub(super) const fn is_for_all(self) -> bool {
        matches!(
            self,
            Change::LeftoverMonitorsAreHarmless
                | Change::ExpiredResultsAreIgnored
                | Change::NamelessNodesAreSeen
                | Change::FailuresEndPending
                | Change::TransitionsDoNotWaitForThemselves
                | Change::UncountedFailuresExpire
                | Change::DependentsAvoidBlockedInstances
                | Change::InstancesKeepTheirNodes
                | Change::PromotionsRestartMonitors
                | Change::ReloadsOutliveMigrations
                | Change::SchedulerHasSafeguards
        )
    }
}
