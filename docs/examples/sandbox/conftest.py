"""A pytest fixture: one cluster for the session, which is reset after each test. It ends with pytest, however that ends."""

import os
import subprocess
from collections.abc import Callable, Iterator

import pytest

Order = Callable[..., str]


@pytest.fixture(scope="session")
def sandbox() -> Order:
    name = f"pytest-{os.getpid()}"
    subprocess.run(["systole-sandbox", "up", name, "--nodes", "3", "--cib", "dummy.xml"], check=True)
    return lambda *order: subprocess.check_output(["systole-sandbox", "--name", name, *order], text=True)


@pytest.fixture
def cluster(sandbox: Order) -> Iterator[Order]:
    yield sandbox
    sandbox("reset")
