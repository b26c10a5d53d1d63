"""timed_client.py URL: begins five requests a second until it is stopped, however long each takes, and never retries.
One in five is an upload. Prints when each began, how long it took, and its status or error."""

import http.client
import itertools
import os
import sys
import threading
import time
import urllib.parse

from balancer_connection import Connection

URL = urllib.parse.urlsplit(sys.argv[1])
UPLOAD = b"x" * 200_000  # more than a proxy's buffer
TIMEOUT = 50


def send(body: bytes | None) -> None:
    began = time.time()
    connection = (Connection if URL.scheme == "https" else http.client.HTTPConnection)(URL.netloc, timeout=TIMEOUT)
    try:
        connection.request("POST" if body else "GET", "/cgi-bin/size" if body else "/", body)
        response = connection.getresponse()
        is_whole = response.read().strip() == (b"%d" % len(body) if body else b"up")
        result = str(response.status) if is_whole or response.status != 200 else "incomplete"
    except (OSError, http.client.HTTPException) as error:
        result = type(error).__name__
    connection.close()
    os.write(1, f"{began} {time.time() - began} {result}\n".encode())


if __name__ == "__main__":
    for number in itertools.count():
        threading.Thread(target=send, args=(UPLOAD if number % 5 == 0 else None,)).start()
        time.sleep(0.2)
