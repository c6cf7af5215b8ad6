"""Two servers in the site `north`, and one in `south`, behind a slow link."""

import argparse
import asyncio
import contextlib
import multiprocessing
import socket
import subprocess
from collections.abc import Iterator

from .clusters import Servers

ONE_WAY_S = 0.03
FAR_MACHINE = "m5"
# packet(7). With this header, a frame keeps what the kernel has left undone: its checksum and its segmentation.
SOL_PACKET, PACKET_VNET_HDR = 263, 15


def frames_of(interface: str) -> socket.socket:
    frames = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(socket.ETH_P_ALL))
    frames.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    frames.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
    frames.bind((interface, 0))
    return frames


def relay(one: socket.socket, other: socket.socket) -> None:
    loop = asyncio.new_event_loop()

    def take(source: socket.socket, target: socket.socket) -> None:
        loop.call_later(ONE_WAY_S, target.send, source.recv(1 << 17))

    loop.add_reader(one, take, one, other)
    loop.add_reader(other, take, other, one)
    loop.run_forever()


@contextlib.contextmanager
def slow_link() -> Iterator[None]:
    """A process delays the frames of the far machine, because many kernels lack netem."""
    subprocess.run(["sh", "-ec", f"ip link set {FAR_MACHINE} nomaster;"
                    "ip link add near up master br0 type veth peer name far; ip link set far up"], check=True)
    with frames_of(FAR_MACHINE) as one, frames_of("far") as other:
        process = multiprocessing.get_context("fork").Process(target=relay, args=(one, other))
        process.start()
    try:
        yield
    finally:
        process.kill()
        process.join()
        subprocess.run(["sh", "-ec", f"ip link delete near; ip link set {FAR_MACHINE} master br0"], check=True)


class NearServers(Servers):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options)
        self.first_machine = 0


class TwoSites(Servers):
    answer_s = 2.0

    def site_of(self, k: int) -> str:
        return "north" if k < 2 else "south"

    def form(self) -> None:
        super().form()
        self.quorate(0, "set", "leader_site=north")


def elect_last(cluster: Servers) -> None:
    """The election that is worst for two sites."""
    if (leader := cluster.leader()) != 2:
        cluster.call(leader, "/v3/maintenance/transfer-leadership",
                     {"targetID": cluster.status(2)["header"]["member_id"]})
        if cluster.status(0)["leader"] == cluster.status(leader)["header"]["member_id"]:
            raise SystemExit("the leader has not handed over")
