"""The emulator keeps a connection usable after each kind of response, and never executes half a request."""

import contextlib
import http.client
import socket
import unittest

import world

SIGNED = {"Authorization": "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/s3/aws4_request"}


class Connections(unittest.TestCase):
    def setUp(self):
        moto = self.enterContext(contextlib.closing(world.Moto()))
        self.connection = self.enterContext(contextlib.closing(http.client.HTTPConnection(moto.host, moto.port, 60)))
        self.assertEqual(self.send("PUT", "/bucket")[0], 200)

    def send(self, method, path, body=None):
        self.connection.request(method, path, body, SIGNED)
        response = self.connection.getresponse()
        return response.status, response.read()

    def test_one_connection_serves_all_requests(self):
        first = self.connection.sock.getsockname()
        for status, *request in (
            (200, "PUT", "/bucket/key", b"content"),
            (200, "HEAD", "/bucket/key"),
            (404, "HEAD", "/bucket/other"),
            (404, "PUT", "/other/key", b"unread" * 100_000),
            (204, "DELETE", "/bucket/other"),
        ):
            self.assertEqual(self.send(*request)[0], status, request[:2])
            self.assertEqual(self.send("GET", "/bucket/key"), (200, b"content"), request[:2])
        self.assertEqual(self.connection.sock.getsockname(), first)

    def test_half_a_body_stores_nothing(self):
        self.connection.request("PUT", "/bucket/key", b"half", SIGNED | {"Content-Length": "8"})
        self.connection.sock.shutdown(socket.SHUT_WR)
        self.assertRaises(http.client.RemoteDisconnected, self.connection.getresponse)
        self.assertEqual(self.send("GET", "/bucket/key")[0], 404)


if __name__ == "__main__":
    unittest.main()
