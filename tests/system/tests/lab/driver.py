"""Runs one test of pacemaker's lab, in the folder of a cluster whose hosts have booted.

Starts the cluster, runs the test and stops the cluster, with all audits after each step. Prints each problem, and writes the
lab's whole log to `lab.log`. Exits with 0 if there was no problem, and with 77 if the lab has skipped the test.
"""

import argparse
import re
import sys
import time
from pathlib import Path

import adapters
import waivers
from cts.CTS import CtsLab
from cts.CTSscenarios import BootCluster, Sequence
from cts.CTStests import CTSTest, TestList
from cts.logging import LogFactory, Logger

NODES = ["node1", "node2", "node3"]

# The resources' addresses follow this one.
ADDRESS_BASE = "10.77.0.100"

# Seconds to wait for a log line or a stable cluster. The lab's default is 300.
TIMEOUT = 120

# Tests that run several times, because they can only start nodes that they have stopped before.
ROUNDS = {"Flip": 2, "NearQuorumPoint": 3}

# Daemons whose death ends the fencer of their node.
FENCER_NEEDS = ["corosync", "pacemaker-based", "pacemaker-fenced"]

SKIPPED = 77

# Lines of the lab's log that fail a test. The lab's own exit status ignores most of them.
PROBLEM = re.compile(r"FAILED|^BadNews:|not found|^(ERROR|CRIT|Warn|Warning):|but we think it should be|^(Setup|Teardown) failed")

# Maximum number of problems that are printed.
PROBLEMS_MAX = 20


class Judge(Logger):
    """Writes the lab's log, and counts the problems in it."""

    def __init__(self) -> None:
        super().__init__()
        self.problems = 0

    def __call__(self, line: str) -> None:
        is_debug = line.startswith("debug: ")
        if not (is_debug and ": Waiting: start=" in line):
            with open("lab.log", "a", encoding="utf-8") as log:
                print(time.strftime("%H:%M:%S"), line, file=log)
        if not is_debug and PROBLEM.search(line):
            self.problems += 1
            if self.problems <= PROBLEMS_MAX:
                print(f"  {line}", flush=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("test", help="the test; ComponentFail is followed by a hyphen and the daemon to kill")
    parser.add_argument("members", help="systole or debian for each node, with commas between them")
    parser.add_argument("seed")
    parser.add_argument("switch", help="address and port of the power switch")
    return parser.parse_args()


def create_lab(arguments: argparse.Namespace) -> CtsLab:
    """Returns the lab with its settings for this cluster. Each test gets other random numbers from one seed."""
    address, port = arguments.switch.split(":")
    outlets = ";".join(f"{prefix}{node}:n{node[-1]}" for node in NODES for prefix in ("", "remote-"))
    options = {
        "--nodes": " ".join(NODES),
        "--seed": f"{arguments.seed} {arguments.test}",
        "--test-ip-base": ADDRESS_BASE,
        "--stonith-type": "fence_outlet",
        "--stonith-args": f"ip={address},ipport={port},pcmk_host_map={outlets},pcmk_reboot_action=off",
        "--at-boot": "no",
    }
    lab = CtsLab([word for option in options.items() for word in option] + ["--experimental-tests", "--yes"])
    lab["LogFileName"] = str(Path("syslog").absolute())
    lab["LogWatcher"] = "combined syslog"
    lab["DeadTime"] = lab["StartTime"] = TIMEOUT
    return lab


def choose_daemon(test: CTSTest, daemon: str, is_systole: bool) -> None:
    """Makes ComponentFail kill this daemon. On a node with Systole, it no longer waits for the waived lines."""
    [component] = test.complist = [each for each in test.complist if each.name == daemon]
    for patterns in (component.pats, component.dc_pats) if is_systole else ():
        for pattern in list(patterns):
            if reason := waivers.find_reason(daemon, pattern):
                test.log(f"Waived: {pattern}: {reason}")
                patterns.remove(pattern)
    adapters.PrimitiveAudit.has_lost_fencer = daemon in FENCER_NEEDS


def run_test(scenario: Sequence, test: CTSTest, daemon: str, members: str) -> bool:
    """Runs the rounds of a test on one node of the started cluster. Returns False if the lab has skipped all of them."""
    manager = scenario.ClusterManager
    # only the DC uses its scheduler
    node = next(filter(manager.is_node_dc, NODES)) if daemon == "pacemaker-schedulerd" else manager.Env.RandomNode()
    manager.Env.RandomNode = lambda: node
    if daemon:
        choose_daemon(test, daemon, members.split(",")[NODES.index(node)] == "systole")
    rounds = ROUNDS.get(test.name, 1)
    for number in range(rounds):
        scenario.run_test(test, number + 1)
    return test.Stats["skipped"] < rounds


def main() -> int:
    arguments = parse_arguments()
    name, _, daemon = arguments.test.partition("-")
    judge = Judge()
    LogFactory.log_methods.append(judge)
    adapters.install()
    lab = create_lab(arguments)
    manager = adapters.Manager()
    audits = adapters.create_audits(manager)
    [test] = [each for each in TestList(manager, audits) if each.name == name]
    scenario = Sequence(manager, [BootCluster(lab)], audits, [test])
    if not scenario.SetUp():
        print("  the cluster did not start")
        return 1
    has_run = run_test(scenario, test, daemon, arguments.members)
    scenario.TearDown()
    if judge.problems or scenario.Stats["failure"]:
        print(f"  {judge.problems} problems; see {Path('lab.log').absolute()}")
        return 1
    return 0 if has_run else SKIPPED


if __name__ == "__main__":
    sys.exit(main())
