"""HTTPS to the lab's load balancer, for a client that `terrace lab exec` has started."""

import http.client
import os
import socket
import ssl

TLS = ssl.create_default_context(cafile=os.environ["CURL_CA_BUNDLE"])


class Connection(http.client.HTTPConnection):
    def connect(self) -> None:
        plain = socket.create_connection(("127.0.0.1", 443), self.timeout)
        self.sock = TLS.wrap_socket(plain, server_hostname=self.host)
