"""A read-only S3 on loopback whose buckets are the folders of a directory. Each answer comes after a delay."""

import http.server
import os
import pathlib
import shutil
import threading
import time
import urllib.parse

PAGE = 1000


class Handler(http.server.BaseHTTPRequestHandler):
    server: SlowS3
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, format: str, *args: object) -> None:
        pass

    def begin(self, status: int, size: int) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(size))
        self.end_headers()

    def send_text(self, status: int, text: str) -> None:
        self.begin(status, len(text))
        self.wfile.write(text.encode())

    def send_listing(self, bucket: pathlib.Path, query: dict[str, str]) -> None:
        prefix, first = query.get("prefix", ""), int(query.get("continuation-token", 0))
        if first == 0:
            found = (os.path.relpath(os.path.join(folder, name), bucket)
                     for folder, _, files in os.walk(bucket) for name in files)
            self.server.listings[bucket, prefix] = sorted(name for name in found if name.startswith(prefix))
        names = self.server.listings[bucket, prefix]
        more = first + PAGE < len(names)
        rows = "".join(f"<Contents><Key>{name}</Key><Size>{(bucket / name).stat().st_size}</Size></Contents>"
                       for name in names[first:first + PAGE])
        token = f"<NextContinuationToken>{first + PAGE}</NextContinuationToken>" if more else ""
        self.send_text(200, f"<ListBucketResult><Prefix>{prefix}</Prefix><IsTruncated>{str(more).lower()}"
                            f"</IsTruncated>{token}{rows}</ListBucketResult>")

    def do_GET(self) -> None:
        time.sleep(self.server.delay_s)  # the latency that is measured; not a wait for an event
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        path = self.server.directory / urllib.parse.unquote(url.path).strip("/")
        if "versioning" in query:
            self.send_text(200, "<VersioningConfiguration/>")
        elif path.is_dir():
            self.send_listing(path, query)
        elif not path.is_file():
            self.send_text(404, "<Error><Code>NoSuchKey</Code></Error>")
        else:
            with path.open("rb") as file:
                self.begin(200, path.stat().st_size)
                shutil.copyfileobj(file, self.wfile, 1 << 20)


class SlowS3(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, directory: pathlib.Path, delay_s: float) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.directory, self.delay_s = directory, delay_s
        self.listings: dict[tuple[pathlib.Path, str], list[str]] = {}
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()
