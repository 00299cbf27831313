"""Run this with pytest, in this directory."""

import json

from conftest import Order


def test_app_survives_a_shutdown(cluster: Order) -> None:
    cluster("stop", "n1")
    cluster("wait", "app", "started", "n2")


def test_app_starts_without_failures(cluster: Order) -> None:
    cluster("wait", "app", "started", "n1")
    assert json.loads(cluster("status", "--json"))["failures"] == []
