"""The fixtures that pytest finds once the package is installed."""

from collections.abc import Iterator

import pytest

import trireme.testing


@pytest.fixture
def trireme_cluster(
    monkeypatch: pytest.MonkeyPatch,
) -> Iterator[trireme.testing.Cluster]:
    """An empty cluster, which `trireme.Client()` and the `trireme` command then use."""
    with trireme.testing.cluster() as cluster:
        for name in ("TRIREME_CONTEXT", "TRIREME_TLS_CA"):
            monkeypatch.delenv(name, raising=False)
        monkeypatch.setenv("TRIREME_ENDPOINT", cluster.endpoint)
        yield cluster
