"""Two machines: under Quorate with a tie-breaker, without one, and by hand."""

import argparse
import contextlib
import os
import subprocess
import tempfile
import time
from collections.abc import Iterator
from unittest import mock

from .clusters import ByHand, Servers

BUCKET_ADDRESS = "10.77.0.254:7070"
# A server counts as silent after 3.5 s, and must then miss a round of 2 s. The script waits a little less.
SCRIPT_WAITS_S = 5


@contextlib.contextmanager
def bucket(versitygw: str) -> Iterator[None]:
    """An S3 server with the bucket `ties`, and the variables with which commands reach it."""
    variables = {"AWS_ENDPOINT_URL": f"http://{BUCKET_ADDRESS}", "AWS_ACCESS_KEY_ID": "bench",
                 "AWS_SECRET_ACCESS_KEY": "correct-horse"}
    with tempfile.TemporaryDirectory() as data, mock.patch.dict(os.environ, variables):
        os.mkdir(f"{data}/ties")
        command = [versitygw, f"--port={BUCKET_ADDRESS}", "--access=bench", "--secret=correct-horse", "posix", data]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as server:
            try:
                yield
            finally:
                server.kill()


class PairByHand(ByHand):
    size = 2

    def go_on_alone(self) -> None:
        time.sleep(SCRIPT_WAITS_S)  # part of the case
        self.recover()


class Pair(Servers):
    size = 2

    def __init__(self, options: argparse.Namespace, first_machine: int = 0) -> None:
        super().__init__(options)
        self.first_machine = first_machine


class PairWithTiebreak(Pair):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options, first_machine=3)

    def form(self) -> None:
        super().form()
        self.quorate(0, "wait", "--replicas", "2")
        self.quorate(0, "set", "tiebreak=s3://ties")

    def go_on_alone(self) -> None:
        self.await_write(0)
