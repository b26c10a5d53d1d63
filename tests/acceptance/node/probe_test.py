"""The health check of public tasks, against sockets of this machine's kernel."""

import os
import pathlib
import socket
import subprocess
import unittest

PROBE = pathlib.Path(os.environ["TERRACE"]).with_name("probe")


class Probe(unittest.TestCase):
    def listen(self, address: str, has_both: bool = False) -> str:
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        server = self.enterContext(socket.create_server((address, 0), family=family, dualstack_ipv6=has_both))
        return str(server.getsockname()[1])

    def test_it_passes_once_a_proxy_could_connect_to_each_port(self) -> None:
        everywhere, local = self.listen("0.0.0.0"), self.listen("127.0.0.1")
        cases = {(everywhere,): 0, (local,): 1, (everywhere, local): 1}
        cases |= {(everywhere, self.listen("::", has_both=True)): 0, (self.listen("::"),): 1}
        probes = {ports: subprocess.Popen([PROBE, *ports]) for ports in cases}
        self.assertEqual({ports: probe.wait() for ports, probe in probes.items()}, cases)

    def test_it_needs_no_loader(self) -> None:
        self.assertNotIn("INTERP", subprocess.check_output(["readelf", "--program-headers", PROBE], text=True))


if __name__ == "__main__":
    unittest.main()
