"""`terrace apps run` delivers each byte or fails, and `apps logs` tells of lines that it leaves out. The node has a
real agent and a mock Docker Engine. tests/lab/output_labs.py has the real one."""

import json
import os
import random
import subprocess
import unittest

import apps_engine
import apps_test
from apps_engine import log_entries
from polling import until
from progress import without_progress


class Output(apps_test.AppsCase):
    def setUp(self):
        self.until_published()
        if not self.engine.stacks:
            self.apps("deploy", self.app("shop", "services: {web: {image: web}}"))
        self.engine.run_log = log_entries("stdout", b"one\n")

    def start(self, *words, stdout=subprocess.PIPE):
        terrace = self.cluster.terrace
        streams = {"stdin": subprocess.DEVNULL, "stdout": stdout, "stderr": subprocess.PIPE}
        command = subprocess.Popen(
            [terrace.program, "apps", *words], cwd=terrace.directory, env=terrace.environment, **streams
        )
        self.enterContext(command)
        self.addCleanup(command.kill)
        return command

    def finish(self, command):
        output, errors = command.communicate(timeout=60)
        return command.returncode, output, without_progress(errors)

    def change_runs(self, change):
        """Calls `change` with the container and the task of each new run."""

        def start_run(spec):
            status, created = apps_engine.Engine.start_run(self.engine, spec)
            change(self.engine.containers[created["ID"]], self.engine.tasks[-1])
            return status, created

        self.engine.start_run = start_run
        self.addCleanup(delattr, self.engine, "start_run")

    def test_a_slow_reader_gets_all_pages_and_the_streams_apart(self):
        data = random.Random(1).randbytes(5 << 20) + "\r\n\0".encode() + "€".encode() * 20000
        self.engine.run_log = log_entries("stderr", b"\xffnote\n") + log_entries("stdout", data)
        reader, writer = os.pipe()
        os.set_blocking(writer, False)
        command = self.start("run", "shop", "web", stdout=writer)
        os.close(writer)
        with open(reader, "rb", buffering=0) as pipe:
            output = b"".join(iter(lambda: pipe.read(512), b""))
        self.assertEqual(self.finish(command), (0, None, b"\xffnote\n"))
        self.assertTrue(output == data)
        left = self.account.s3.list_objects_v2(Bucket=self.account.bucket, Prefix="etcd/apps/runs/shop/output/")
        self.assertEqual(left["KeyCount"], 0)

    def test_a_task_cannot_steer_a_terminal(self):
        self.engine.run_log = log_entries("stdout", b"\x1b[2Ja\r\nb")
        screen, device = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, device)
        self.assertEqual(self.finish(self.start("run", "shop", "web", stdout=device))[0], 0)
        self.assertIn(b"\\u001b[2Ja\r\nb\r\n", os.read(screen, 1 << 16))

    def test_output_arrives_while_the_task_runs(self):
        runs = []

        def keep_running(container, task):
            runs.append((container, task, dict(container["State"]), dict(task)))
            container["State"] = {"Status": "running"}
            task.update(DesiredState="running", Status=task["Status"] | {"State": "running"})

        self.change_runs(keep_running)
        second = log_entries("stdout", b"two")
        self.engine.run_log += second[:9]
        command = self.start("run", "shop", "web")
        self.assertEqual(os.read(command.stdout.fileno(), 99), b"one\n")
        ((container, task, state, ended),) = runs
        with self.engine.lock, self.engine.log_of(container["Id"]).open("ab", buffering=0) as log:
            log.write(second[9:])
            container["State"] = state
            task.update(ended)
        self.assertEqual(self.finish(command), (0, b"two", b""))

    def test_each_loss_is_an_error(self):
        def log(container):
            return self.engine.log_of(container["Id"])

        # By service: what happens to its run, the output that still arrives, and a word of the error.
        losses = {
            "torn": (lambda each: log(each).write_bytes(self.engine.run_log * 2 + b"\0"), b"one\none\n", b"8 bytes"),
            "rotated": (lambda each: log(each).with_suffix(".log.1").touch(), b"", b"1 GB"),
            "limited": (lambda each: each["HostConfig"].clear(), b"", b"settings"),
            "removed": (lambda each: self.engine.containers.pop(each["Id"]), b"", b"removed"),
            "rebooted": (lambda each: each["State"].update(FinishedAt="2001-01-01T00:00:00Z"), b"one\n", b"restarted"),
        }

        def harm(container, task):
            (name,) = self.engine.services[task["ServiceID"]]["Spec"]["TaskTemplate"]["ContainerSpec"]["Args"]
            if name in losses:
                losses[name][0](container)

        self.change_runs(harm)
        commands = {name: self.start("run", "shop", "web", "--", name) for name in losses}
        with open("/dev/full", "wb") as full:
            unwritten = [
                self.start("run", "shop", "web", "--", "whole", stdout=each) for each in (full, subprocess.PIPE)
            ]
        unwritten[1].stdout.close()
        for name, (_, arrives, word) in losses.items():
            with self.subTest(name):
                code, output, errors = self.finish(commands[name])
                self.assertEqual((code, output.split(b" ", 1)[-1]), (1, arrives), errors)
                self.assertIn(word, b" ".join(errors.replace("│".encode(), b"").split()))
        self.assertEqual([each.wait(timeout=60) for each in unwritten], [1, 1])

    def test_only_a_command_that_waits_for_output_changes_the_log_driver(self):
        detached = json.loads(self.apps("run", "-detach", "-json", "shop", "web"))["id"]
        code, output, _ = self.finish(self.start("run", "-json", "shop", "web"))
        self.assertEqual(code, 0)
        for run in detached, json.loads(output)["id"]:

            def specs(run=run):
                services = list(self.engine.services.values())
                return [each["Spec"] for each in services if each["Spec"]["Name"] == f"shop_run_{run}"]

            self.assertNotIn("LogDriver", until("it starts", specs, 60)[0]["TaskTemplate"])

    def test_logs_tell_of_lines_that_are_left_out(self):
        def answer(method, path, query, body):
            if not path.endswith("/logs"):
                return apps_engine.Engine.answer(self.engine, method, path, query, body)
            lines = [f"{apps_engine.now()} a=b {number:>{width}}\n".encode() for number in range(count)]
            return 200, b"".join(
                b"\1\0\0\0" + len(each).to_bytes(4, "big") + each for each in lines[-int(query["tail"]) :]
            )

        self.engine.answer = answer
        self.addCleanup(delattr, self.engine, "answer")
        for count, width, option, shown, tells in (
            (99, 1, "-tail=100", 99, False),
            (101, 1, "-tail=100", 100, True),
            (150, 10000, "-tail=200", 104, True),
            (10001, 1, "-grep=^0$", 0, True),
        ):
            code, output, errors = self.finish(self.start("logs", option, "shop", "web"))
            self.assertEqual((code, output.count(b"\n"), bool(errors)), (0, shown, tells), (count, width, errors))


if __name__ == "__main__":
    unittest.main()
