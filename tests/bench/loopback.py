"""The members of `quorate up` without TLS, for benchmarks."""

import http.client
import itertools
import json
import socket
import time

DEADLINE_S = 1800


def address(base, k):
    """The client port of member k, as under `quorate up`. Its peer port is the next one."""
    return f"127.0.0.{k + 1}", base


def free_base(count=100):
    """The first of five ports that are unused on the addresses of three members."""
    for base in range(31000, 60000, count):
        sockets = []
        try:
            for port, k in itertools.product(range(base, base + 5), range(3)):
                s = socket.socket()
                sockets.append(s)
                s.bind(address(port, k))
            return base
        except OSError:
            continue
        finally:
            for s in sockets:
                s.close()
    raise RuntimeError("no free range of ports")


def until(what, check, period_s=0.005):
    """Polls; the same for both sides, so that it cancels out in a ratio."""
    end = time.monotonic() + DEADLINE_S
    while time.monotonic() < end:
        if check():
            return
        time.sleep(period_s)  # the poll period; not a wait for a fixed time
    raise RuntimeError(f"timed out: {what}")


def post(member, path, body, connection=None):
    """One call of etcd's JSON gateway; None when it fails."""
    own = connection or http.client.HTTPConnection(*member, timeout=5)
    try:
        own.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        answer = own.getresponse()
        text = answer.read()
        return json.loads(text) if answer.status == 200 else None
    except (OSError, http.client.HTTPException, ValueError):
        own.close()
        return None
