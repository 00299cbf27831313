"""Adapts pacemaker's lab to virtual hosts, and repairs the audits that it has switched off."""

import os
import re
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Optional

# cts.CIB and cts.cib_xml import each other, which only works in this order.
import cts.CIB
import cts.cib_xml
from cts import CTS, CTSaudits, CTStests, watcher
from cts.CM_corosync import crm_corosync
from cts.remote import RemoteExec, RemoteFactory

SCRIPTS = Path(__file__).parent

# Seconds between two reads of the log, and between two attempts to reach a node that boots.
LOG_INTERVAL = 0.25
BOOT_INTERVAL = 2

# Maximum seconds for which the dummy fence devices sleep in each action. With the lab's 30, each audit takes minutes.
DEVICE_SLEEP = "5"

# Attributes of the CIB that each node sets for itself. Pacemaker's digests leave them out, and so must the audit without `-f`.
LOCAL_ATTRIBUTES = re.compile(r' (cib-last-written|update-origin|update-client|update-user)="[^"]*"')

FREEZE_REMOTE = CTStests.RemoteDriver.freeze_pcmk_remote


class Shell(RemoteExec):
    """Runs commands on virtual hosts."""

    def _fixcmd(self, cmd: str) -> str:
        # the lab's dummy resource lacks a `>`, which only cibadmin before 3.0 guesses
        cmd = cmd.replace('name="monitor"/\n', 'name="monitor"/>\n')
        # crm_diff no longer has -f
        return super()._fixcmd(cmd.replace("crm_diff -VV -cf", "crm_diff -VV -c"))


class LogReader(watcher.SearchObj):
    """Reads new lines of the cluster's syslog. The lab's reader starts a Python program for each attempt."""

    def __init__(self, filename: str) -> None:
        super().__init__(filename)
        self.offset = os.path.getsize(filename)

    def harvest_async(self, delegate: Any = None) -> None:
        if self.limit is not None and self.offset > self.limit:
            return
        with open(self.filename, "rb") as log:
            log.seek(self.offset)
            lines = [line for line in log if line.endswith(b"\n")]
        self.offset += sum(map(len, lines))
        if lines:
            delegate.async_complete(0, 0, [line.decode() for line in lines], [])

    def setend(self) -> None:
        if self.limit is None:
            self.limit = os.path.getsize(self.filename)


class Resource(cts.cib_xml.Resource):
    """A resource of the lab's configuration, with a shorter sleep if it is a dummy fence device."""

    def __setitem__(self, key: str, value: str) -> None:
        super().__setitem__(key, DEVICE_SLEEP if key == "random_sleep_range" else value)


class Manager(crm_corosync):
    """The lab's view of the cluster, with the commands that the audits look up in it."""

    def __getitem__(self, key: str) -> str:
        # `crm_node -e` no longer exists. With equal epochs, each node may be the DC.
        return "echo 1" if key == "EpochCmd" else self.templates[key]


class CibAudit(CTSaudits.CIBAudit):
    """Compares the nodes' CIBs in the cluster's folder. The lab uses the same files in /tmp for all clusters."""

    def store_remote_cib(self, node: str, target: Optional[str]) -> Optional[str]:
        status, lines = self.CM.rsh(node, self.CM["CibQuery"], None)
        path = Path(f"{node}.cib.xml").absolute()
        path.write_text(LOCAL_ATTRIBUTES.sub("", "".join(lines)), encoding="utf-8")
        return str(path) if status == 0 else None


class PrimitiveAudit(CTSaudits.PrimitiveAudit):
    """Checks that each resource runs once. It may be stopped if no partition has quorum, and a fence device after its fencer's death."""

    has_lost_fencer = False

    def doResourceAudit(self, resource: CTSaudits.AuditResource, quorum: int) -> int:
        has_quorum = quorum or any(self.CM.HasQuorum([node]) for node in self.active_nodes)
        may_stop = not has_quorum or (self.has_lost_fencer and resource.rclass == "stonith")
        if may_stop and not self.CM.ResourceLocation(resource.id):
            return 1
        return super().doResourceAudit(resource, quorum)


def freeze_stable_remote(test: CTStests.RemoteDriver, node: str) -> None:
    """Freezes a remote node after the starts that follow its dampened attribute. The lab only expects its monitors to fail."""
    test.CM.cluster_stable(double_check=True)
    FREEZE_REMOTE(test, node)


def install() -> None:
    """Makes the lab use the adapters. Must be called before it reads its options."""
    RemoteFactory.instance = Shell(f"'{SCRIPTS}/enter'", f"'{SCRIPTS}/copy'")
    watcher.FileObj = LogReader
    watcher.time = SimpleNamespace(time=time.time, sleep=lambda _: time.sleep(LOG_INTERVAL))
    CTS.time = SimpleNamespace(sleep=lambda _: time.sleep(BOOT_INTERVAL))
    cts.CIB.Resource = Resource
    CTStests.RemoteDriver.freeze_pcmk_remote = freeze_stable_remote


def create_audits(manager: Manager) -> list[CTSaudits.ClusterAudit]:
    """Returns all of the lab's audits. That of partitions is first, because it waits until the cluster is stable."""
    repaired = {CTSaudits.CIBAudit: CibAudit, CTSaudits.PrimitiveAudit: PrimitiveAudit}
    kinds = sorted(CTSaudits.AllAuditClasses, key=lambda kind: kind is not CTSaudits.PartitionAudit)
    return [repaired.get(kind, kind)(manager) for kind in kinds]
