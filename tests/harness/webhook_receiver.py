"""webhook_receiver.py PORT FILE: takes messages as Slack's incoming webhooks do, and adds each to FILE as a line of
JSON. It knows only PATH. While FILE.silent exists, it takes none and answers none."""

import http.server
import json
import pathlib
import sys
import threading

PATH = "/services/T0/B0/a-secret-token"


def server(port: int, file: pathlib.Path, address: str = "") -> http.server.HTTPServer:
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            text = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"]
            if file.with_suffix(".silent").exists():
                threading.Event().wait()
            if self.path == PATH:
                with file.open("a") as lines:
                    print(json.dumps(text), file=lines)
            self.send_response(200 if self.path == PATH else 404)
            self.end_headers()
            self.wfile.write(b"ok" if self.path == PATH else b"no_service " + self.path.encode())

        def log_message(self, *_: object) -> None:
            pass

    made = http.server.ThreadingHTTPServer((address, port), Handler)
    file.touch()
    return made


def messages(file: pathlib.Path) -> list[str]:
    return [json.loads(line) for line in file.read_text().split("\n")[:-1]]


if __name__ == "__main__":
    server(int(sys.argv[1]), pathlib.Path(sys.argv[2])).serve_forever()
