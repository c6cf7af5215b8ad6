#!/usr/bin/python3
"""Runs OpenStack Swift with its S3 API in one process: run_swift.py DIRECTORY PORT KEY SECRET.

It is the tests' second S3 server, and shares no code with the first. Debian's python3-swift has
all its parts, without the services and the files in /etc that the other packages bring. Buckets
are addressed by path, or as BUCKET.localhost. KEY has the form ACCOUNT:USER.
"""
import array
import os
import sys

import eventlet
import eventlet.wsgi
from swift.common import utils

# Swift's modules read these when they are imported.
utils.HASH_PATH_PREFIX = utils.HASH_PATH_SUFFIX = b"quorate"
utils.eventlet_monkey_patch()

from swift.account.server import AccountController
from swift.common.middleware import copy, listing_formats, slo, tempauth
from swift.common.middleware.s3api import s3api
from swift.common.ring import RingData
from swift.common.wsgi import SwiftHttpProtocol
from swift.container.server import ContainerController
from swift.obj.server import ObjectController
from swift.proxy.server import Application


class NoCache:
    """Takes the place of memcached, which the authentication insists on."""

    def __getattr__(self, name):
        return lambda *arguments, **options: None


def serve(listener, application):
    eventlet.wsgi.server(listener, application, protocol=SwiftHttpProtocol, log_output=False,
                         capitalize_response_headers=False)


def main(directory, port, key, secret):
    os.makedirs(f"{directory}/disk", exist_ok=True)
    settings = {"swift_dir": directory, "devices": directory, "mount_check": "false",
                "fallocate_reserve": "0", "account_autocreate": "true", "log_level": "ERROR",
                "node_timeout": "180", "conn_timeout": "180", "container_update_timeout": "180"}
    utils.disable_fallocate()
    for ring, controller in (("account", AccountController), ("container", ContainerController),
                             ("object", ObjectController)):
        listener = eventlet.listen(("127.0.0.1", 0))
        disk = {"id": 0, "region": 1, "zone": 1, "device": "disk", "weight": 1, "ip": "127.0.0.1",
                "port": listener.getsockname()[1]}
        RingData([array.array("H", [0, 0])], [disk], 31).save(f"{directory}/{ring}.ring.gz")
        eventlet.spawn(serve, listener, controller(settings))

    proxy = Application(settings)
    user = {"user_" + key.replace(":", "_"): secret + " .admin"}
    front = proxy
    for module, options in ((slo, {}), (copy, {}), (tempauth, user),
                            (s3api, {"storage_domain": "localhost"}), (listing_formats, {})):
        front = module.filter_factory(settings, **options)(front)
        front._pipeline_final_app = front._pipeline_request_logging_app = proxy

    def with_cache(environment, start_response):
        environment["swift.cache"] = NoCache()
        environment.setdefault("swift.trans_id", "test")
        return front(environment, start_response)

    serve(eventlet.listen(("127.0.0.1", int(port))), with_cache)


main(*sys.argv[1:])
