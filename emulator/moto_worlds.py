"""moto's server as a process that can be copied: POST /worlds?HOST&OWNER forks it, and the copy answers on a port of its own with
everything that was made until then. So a test gets an empty AWS without waiting for Python to load it, and a half-made one to
try again and again. POST /objects counts what there is, of every kind; POST /delay?SECONDS has every answer come that much later, and
POST /calls tells what was asked since the last time; controls.py has more. The first world prints its port. Every world ends with its
owner, a process."""
import argparse
import collections
import copy
import json
import os
import pathlib
import signal
import threading
import time
import urllib.parse

from . import loading  # noqa: F401 (it must come before moto)

from moto import backends
from moto.autoscaling.models import FakeAutoScalingGroup
from moto.moto_server.werkzeug_app import DomainDispatcherApplication
from werkzeug.datastructures import EnvironHeaders
from werkzeug.serving import ThreadedWSGIServer

from . import connect_endpoints, deferred_changes, headers, launches, log_events, moto_certificates, moto_more, moto_provider, moto_records, moto_updates, public_addresses, shared_network, strict, terminations, tuning
from .account import Account
from .connections import Handler, response_of
from .controls import Controls
from .repeated_reads import RepeatedReads
from .request import Request
from .tuning import REGION

CALLS_KEPT = 200_000


class World(ThreadedWSGIServer):
    """One request at a time reaches moto, so that no other thread is inside of it while the process is copied."""

    def __init__(self, host, moto, controls, reads, owner, port=0):
        super().__init__(host, port, self.answer, Handler)
        self.moto, self.controls, self.owner, self.one = moto, controls, owner, threading.Lock()
        self.reads = reads
        self.delay, self.calls = 0, collections.deque(maxlen=CALLS_KEPT)
        self.callers = collections.defaultdict(collections.Counter)  # requests so far, by address and operation
        self.own = {"/callers": lambda _: self.callers, "/worlds": self.copy, "/objects": lambda _: objects(moto.moto.app_instances), "/delay": self.slow_down, "/calls": self.told,
                    "/hold": moto.enable, "/strict": moto.statistics, "/second": moto.set_second, "/provider": self.serve_provider,
                    **controls.by_path()}

    def answer(self, environ, start_response):
        begun = time.time()
        request, read = request_of(environ), time.time()
        with self.one:
            waited = time.time() - read
            own = request.service == "?" and self.own.get(environ["PATH_INFO"])  # a signed request means a bucket
            if own:
                self.reads.before_control(environ["PATH_INFO"])
                start_response("200 OK", [("Content-Type", "application/json")])
                result = own(request.body.decode() or urllib.parse.unquote(environ["QUERY_STRING"]))
                answer = [result if isinstance(result, bytes) else json.dumps(result).encode()]
            else:
                status, fields, content = self.reads.answer(request, lambda: response_of(self.moto, environ, request))
                start_response(status, fields)
                answer = [content]
                self.controls.nodes.after(request)
                self.callers[environ["REMOTE_ADDR"]][repr(request)] += 1
            self.controls.after_request()
        if own:
            return answer
        if self.delay > waited:
            time.sleep(self.delay - waited)  # as late as if nobody else had asked
        self.calls.append((begun, time.time(), repr(request)))
        return answer

    def serve_provider(self, _):
        moto_provider.correct_services()
        self.moto = moto_provider.with_other_protocols(self.moto)

    def slow_down(self, seconds):
        self.delay = float(seconds)

    def told(self, _):
        calls, self.calls = self.calls, collections.deque(maxlen=CALLS_KEPT)
        return list(calls)

    def copy(self, argument):
        """Gives the copy's port and process id. In the copy it never returns."""
        host, owner = argument.split("&")
        reader, writer = os.pipe()
        pid = os.fork()
        if pid:
            os.close(writer)
            with os.fdopen(reader) as port:
                return {"port": int(port.read()), "pid": pid}
        try:
            release_sockets()
            world = World(host, self.moto, self.controls, self.reads, int(owner))
            os.write(writer, str(world.port).encode())
            os.close(writer)
            world.serve_forever()
        finally:
            os._exit(1)

    def service_actions(self):
        try:
            os.kill(self.owner, 0)
        except ProcessLookupError:
            os._exit(0)


def objects(services):
    """How many objects of each of moto's classes the services hold in REGION and globally, and how much is in their lists."""
    found = collections.Counter()
    seen = set()
    left = [account[place] for service in services if service != "moto_api" for account in backends.get_backend(service).values()
            for place in (REGION, "aws") if place in account]
    while left:
        one = left.pop()
        if id(one) in seen:
            continue
        seen.add(id(one))
        if isinstance(one, dict):
            left.extend(one.values())
        elif isinstance(one, (list, tuple, set)):
            left.extend(one)
        elif type(one).__module__.startswith("moto.") and hasattr(one, "__dict__"):
            name = f"{type(one).__module__.split('.')[1]} {type(one).__name__}"
            found[name] += 1
            for attribute, value in vars(one).items():
                if name == "utilities TaggingService" and attribute == "tags":  # a deleted object leaves an empty entry
                    value = {arn: tags for arn, tags in value.items() if tags}
                if isinstance(value, (dict, list, set)) and value:
                    found[f"{name}.{attribute}"] += len(value)
                left.append(value)
    del found["cloudwatch Alarm.history"]  # it grows with time
    return found


def request_of(environ):
    return Request(environ["REQUEST_METHOD"], environ["RAW_URI"], EnvironHeaders(environ), environ["wsgi.input"].getvalue())


def release_sockets():
    """What the copied process was connected to is not the copy's to hold open; the numbers stay taken, for whoever closes them."""
    nothing = os.open(os.devnull, os.O_RDWR)
    for number in os.listdir("/proc/self/fd"):
        path = f"/proc/self/fd/{number}"
        if os.path.lexists(path) and os.readlink(path).startswith("socket:"):
            os.dup2(nothing, int(number))


def keep_policies():
    """An update that does not say what a group launches leaves it its policy of several types."""
    update = FakeAutoScalingGroup.update

    def as_said(group, **said):
        if not (said["launch_template"] or said["launch_config_name"] or said["mixed_instances_policy"]):
            policy = said["mixed_instances_policy"] = copy.deepcopy(group.mixed_instances_policy)
            if policy:  # it tells the template's name beside its id, and takes only one of them
                policy["LaunchTemplate"]["LaunchTemplateSpecification"].pop("LaunchTemplateName", None)
        update(group, **said)
    FakeAutoScalingGroup.update = as_said


def main():
    parser = argparse.ArgumentParser(description="The emulated AWS.")
    parser.add_argument("host")
    parser.add_argument("--port", type=int, default=0, help="by default a free one")
    parser.add_argument("--owner", type=int, default=os.getppid(), help="the process with which it ends")
    parser.add_argument("--preload", action="store_true", help="load all services now, not on first use")
    parser.add_argument("--nodes", type=pathlib.Path, help="the lab's folder of nodes: NODES/INSTANCE/log is a console")
    parser.add_argument("--control", action="append", default=[], help="a control to apply first, as PATH?ARGUMENT")
    options = parser.parse_args()
    headers.parse_quickly()
    tuning.cache_lookups()
    tuning.list_versions_without_copies()
    tuning.find_tags_by_id()
    tuning.find_instances_without_copies()
    tuning.find_instance_types_by_name()
    tuning.pick_attributes_directly()
    tuning.cache_xml()
    keep_policies()
    moto_more.add_placement_groups()
    connect_endpoints.install()
    log_events.install()
    public_addresses.install()
    moto_more.fix_dhcp_options()
    moto_more.add_backup_policies()
    moto_more.add_operations()
    moto_more.size_images()
    moto_more.date_images()
    moto_more.fix_group_rules()
    moto_more.fix_lifecycle_hooks()
    moto_more.name_secrets_by_seed()
    moto_more.name_root_disks()
    moto_more.end_with_groups()
    moto_more.keep_subnet_groups()
    moto_more.separate_restored_databases()
    moto_updates.install()
    deferred_changes.install()
    moto_certificates.keep_server_certificates()
    moto_certificates.keep_instance_protocols()
    moto_certificates.validate_by_records()
    moto_records.correct_changes()
    launches.keep_desired_capacity()
    launches.launch_from_versions()
    launches.describe_templates()
    if options.nodes:
        shared_network.keep_addresses_unique()
        terminations.list_nodes_until_they_end(options.nodes)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    moto = DomainDispatcherApplication(tuning.create_application)
    checked = strict.Strict(moto, Account())
    controls = Controls(checked.account, checked.late, options.nodes)  # before the first request: it adds operations
    tuning.warm_up(moto, tuning.FIRST_REQUESTS)
    if options.preload:
        tuning.warm_up(moto, tuning.OTHER_REQUESTS)
        tuning.load_models(moto)
    tuning.freeze_objects()
    world = World(options.host, checked, controls, RepeatedReads(checked), options.owner, options.port)
    for control in options.control:
        path, _, argument = control.partition("?")
        world.own[path](argument)
    print(world.port, flush=True)
    world.serve_forever()


if __name__ == "__main__":
    main()
