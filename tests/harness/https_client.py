"""https_client.py HOST [PATH WORD]: sends GET and POST requests to the lab's load balancer until it is stopped, and
never retries. Prints "ok" for a response that begins with WORD, or the error. Half of the threads keep their connection
alive."""

import http.client
import os
import sys
import threading
import time

from balancer_connection import Connection

THREADS = 4
PAUSE = 0.1
PATH, WORD = sys.argv[2:] or ("/cgi-bin/slow", "version")
TIMEOUT = 20


def send(host: str, method: str, keeps_alive: bool) -> None:
    connection = Connection(host, timeout=TIMEOUT)
    while True:
        try:
            connection.request(method, PATH, b"order" if method == "POST" else None)
            response = connection.getresponse()
            is_right = response.read().startswith(WORD.encode()) and response.status == 200
            result = "ok" if is_right else f"status {response.status}"
        except (OSError, http.client.HTTPException) as error:
            result = repr(error)
        os.write(1, f"{result if result == 'ok' else f'{time.ctime()} {method} {result}'}\n".encode())
        if result != "ok" or not keeps_alive:
            connection.close()
        time.sleep(PAUSE)


if __name__ == "__main__":
    for number in range(THREADS):
        threading.Thread(target=send, args=(sys.argv[1], ("GET", "POST")[number % 2], number < THREADS / 2)).start()
