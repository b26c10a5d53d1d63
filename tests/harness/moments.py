"""What kill -9 leaves at many moments of one run, to go on from each.

A run is stopped each time that AWS has carried a request out and before the answer is read: the worst moment to be killed at. What
lies in the directory then and what the emulated AWS holds is copied, and the run goes on. A process that is killed leaves exactly
that, so every copy is a killed run, and reaching them all takes one run instead of one for each."""
import concurrent.futures
import os
import pathlib
import re
import shutil
import signal
import tempfile
import threading

import world

READING = re.compile(r"(Describe|Get|List|HEAD |GET )")


class Files:
    """The content of a directory, with the modes."""

    def __init__(self, directory):
        self.directories = {str(path.relative_to(directory)): path.stat().st_mode for path in sorted(pathlib.Path(directory).rglob("*")) if path.is_dir()}
        self.files = {str(path.relative_to(directory)): (path.read_bytes(), path.stat().st_mode)
                      for path in pathlib.Path(directory).rglob("*") if path.is_file()}

    def __eq__(self, other):
        return self.files == other.files

    def write(self, directory):
        for name, mode in self.directories.items():
            pathlib.Path(directory, name).mkdir(mode)
        for name, (content, mode) in self.files.items():
            path = pathlib.Path(directory, name)
            path.write_bytes(content)
            path.chmod(mode)


class Moment:
    """One killed run: when it was killed, the files, and an AWS of its own."""

    def __init__(self, when, files, moto):
        self.when, self.files, self.moto = when, files, moto

    def __str__(self):
        return f"killed {self.when}"

    def restore(self, terrace):
        """Replaces the directory of `terrace` with this moment's files, and points it at this moment's AWS."""
        shutil.rmtree(terrace.directory)
        os.mkdir(terrace.directory)
        self.files.write(terrace.directory)
        terrace.environment["AWS_ENDPOINT_URL"] = self.moto.endpoint


class Recorder:
    """Runs terrace in a directory against `moto`, through a proxy, and takes the moments on the way."""

    def __init__(self, moto, directory):
        self.moto, self.proxy = moto, world.Proxy(moto.endpoint)
        self.terrace = world.Terrace(directory, world.environment(self.proxy.endpoint))
        self.turn, self.carried_out, self.on_the_way = threading.Lock(), threading.Condition(), 0
        self.process, self.started = None, threading.Event()
        self.changes, self.last, self.moments = 0, None, []

    def run(self, *command, every=1, also_before=False):
        """Gives the moments after every n-th request. Where nothing has changed since the last, it is the same moment.
        `also_before` adds those at which a request was sent and not carried out."""
        self.every, self.also_before = every, also_before
        self.proxy.before, self.proxy.after = self.sent, self.answered
        self.process = self.terrace.start(*command)
        self.started.set()
        output, _ = self.process.communicate(timeout=600)
        self.proxy.close()
        if self.process.returncode != 0:
            raise AssertionError(f"terrace {' '.join(command)}: exit code {self.process.returncode}\n{output}")
        return self.moments

    def sent(self, number, request):
        if self.also_before:
            self.take(f"before request {number}, {request}")
        with self.carried_out:
            self.on_the_way += 1

    def answered(self, number, request):
        with self.carried_out:
            self.on_the_way -= 1
            self.changes += not READING.match(request.operation)
            self.carried_out.notify_all()
        if number % self.every == 0:
            self.take(f"after request {number}, {request}")

    def take(self, when):
        self.started.wait()
        with self.turn:
            os.kill(self.process.pid, signal.SIGSTOP)
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)
            with self.carried_out:  # what is on its way is carried out as well, and nobody hears of it
                self.carried_out.wait_for(lambda: self.on_the_way == 0)
            files = Files(self.terrace.directory)
            if (self.changes, files) != self.last:
                self.moments.append(Moment(when, files, self.moto.copy()))
            self.last = (self.changes, files)
            os.kill(self.process.pid, signal.SIGCONT)


def from_each(moments, go_on, at_once=os.cpu_count()):
    """Runs go_on(moment, terrace) on a copy of each, several at a time, and gives what it said was wrong by moment."""
    def one(moment):
        try:
            with tempfile.TemporaryDirectory(prefix="terrace-") as directory:
                moment.files.write(directory)
                terrace = world.Terrace(directory, world.environment(moment.moto.endpoint))
                go_on(moment, terrace)
            return None
        except AssertionError as error:
            return f"{moment}: {error}"
        finally:
            moment.moto.close()

    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        return [wrong for wrong in pool.map(one, moments) if wrong]
