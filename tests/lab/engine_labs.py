"""The mock Docker Engine of the acceptance tests answers as the real one does."""

import json
import os
import pathlib
import subprocess
import sys

import apps_engine
import lab
from data_labs import DataCase

REQUESTS = [sys.executable, "-B", str(pathlib.Path(__file__).with_name("engine_requests.py"))]


class MockEngine(DataCase):
    maxDiff = None

    def test_it_answers_as_docker_does(self) -> None:
        self.begin_with_image("-workers=1")
        real = self.swarm.run("exec", "-node=etcd-1", "env", f"PYTHONPATH={os.environ['PYTHONPATH']}", *REQUESTS)

        mock = apps_engine.Engine(self.folder, "127.0.0.1")
        self.addCleanup(mock.close)
        mock.change_swarm("POST", ["init"], {})
        variables = {
            "DOCKER_HOST": f"unix://{self.folder}/run/docker.sock",
            "PATH": f"{mock.path}:{os.environ['PATH']}",
        }
        mocked = subprocess.check_output(REQUESTS, env=os.environ | variables)
        self.assertEqual(json.loads(mocked), json.loads(real.splitlines()[-1]))


if __name__ == "__main__":
    lab.main()
