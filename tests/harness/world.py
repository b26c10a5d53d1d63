"""The small AWS that acceptance tests run against: moto_server as a process of its own, a proxy that counts and disturbs
what passes, and an inventory taken with boto3, which is not our client."""
import atexit
import base64
import contextlib
import functools
import gc
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import pty
import re
import select
import signal
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse

from emulator import headers as http_headers
from emulator.request import Request
from progress import without_progress

ROOT = pathlib.Path(__file__).resolve().parents[2]
REGION = "us-west-2"
# etcd ends a snapshot with the SHA-256 of all before it.
ETCD_SNAPSHOT = b"data" + hashlib.sha256(b"data").digest()
ACCOUNT = "123456789012"
GITHUB = "https://token.actions.githubusercontent.com"
DENIED = 403, b"<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>"  # as S3 says it
AMIS = ROOT / "tests" / "fixtures" / "amis.json"
SHARED = "TERRACE_TEST_EMULATOR"  # names the file with the port of the emulator that all tests fork

gc.set_threshold(20_000)  # boto3's models are millions of objects that never become garbage
http_headers.parse_quickly()


def start_emulator(owner, *options):
    """Starts an empty emulator that ends with the process `owner`. Returns its process and its port."""
    command = [sys.executable, "-m", "emulator.moto_worlds", "127.0.0.1", f"--owner={owner}", *options]
    process = subprocess.Popen(command, cwd=ROOT, env=dict(os.environ, MOTO_AMIS_PATH=str(AMIS)),
                               stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, stdin=subprocess.DEVNULL)
    with process.stdout:
        return process, int(process.stdout.readline())


class Moto:
    """An emulated AWS of its own on a free port of `host`: a copy of an empty one, or of another world as it
    stands. It refuses what AWS refuses (strict.py)."""

    first = None
    seconds = 0  # the processor time of the closed ones

    def __init__(self, host="127.0.0.1", of=None):
        self.host = host
        made = json.loads(ask(of.port if of else self.empty(), f"/worlds?{host}&{os.getpid()}", of.host if of else "127.0.0.1"))
        self.port, self.pid = made["port"], made["pid"]
        self.endpoint = f"http://{host}:{self.port}"
        self.process = os.pidfd_open(self.pid)
        os.setpriority(os.PRIO_PROCESS, self.pid, os.nice(0))
        if not of:
            ask(self.port, f"/hold?{pathlib.Path(sys.argv[0]).stem}", host)

    @classmethod
    def empty(cls):
        """Returns the port of the emulator to fork: that of ctest's fixture, else one that this process starts."""
        if cls.first is None and SHARED in os.environ:
            cls.first = int(pathlib.Path(os.environ[SHARED]).read_text())
            # Its copies are no descendants of this process, so measure.py misses them.
            atexit.register(lambda: print(f"\nProcessor time: {Moto.seconds:.1f} s in emulators"))
        if cls.first is None:
            process, cls.first = start_emulator(os.getpid())
            atexit.register(process.wait)
            atexit.register(process.kill)
        return cls.first

    def copy(self):
        return Moto(self.host, self)

    def objects(self):
        """How many there are of each kind that moto knows, whatever it is: {name: count}."""
        return json.loads(ask(self.port, "/objects", self.host))

    def slow_down(self, seconds):
        """Every answer comes that much later from now on, whatever else the emulated AWS has to do."""
        ask(self.port, f"/delay?{seconds}", self.host)

    def calls(self):
        """What was asked since the last time, as it was answered: [(begun, ended, "ec2:CreateVpc")], in seconds since 1970."""
        return [tuple(call) for call in json.loads(ask(self.port, "/calls", self.host))]

    def rules(self):
        """What strict.py has and did: the count of its rules by service, of the requests that it held to AWS's models, and of refusals."""
        return json.loads(ask(self.port, "/strict", self.host))

    def set_second(self, seconds):
        """From now on things take time as on AWS, where a second of AWS's is so long (strict_times.py)."""
        ask(self.port, f"/second?{seconds}", self.host)

    def serve_provider(self):
        """From now on it also answers what only hashicorp/aws asks (moto_provider.py)."""
        ask(self.port, "/provider", self.host)

    def new_account(self, free_plan=False, pending_verification=False):
        """From now on the account is one that was opened today (account.py), with late answers."""
        options = ["free-plan"] * free_plan + ["pending-verification"] * pending_verification
        ask(self.port, "/new-account?" + "&".join(options), self.host)

    def set_organization(self, **rules):
        """Lays the rules of emulator/organization.py on the account."""
        ask(self.port, "/organization", self.host, json.dumps(rules).encode())

    def set_public_dns(self, records):
        """Sets the records outside of AWS, by name and type. Returns a value for TERRACE_DNS_SERVER."""
        return json.loads(ask(self.port, "/public-dns", self.host, json.dumps(records).encode()))

    def set_rds_roots(self, pem):
        ask(self.port, "/rds-roots", self.host, pem)

    def verify_account(self):
        """Ends a pending verification."""
        ask(self.port, "/verify-account", self.host)

    def late_answers(self, on=True):
        """The first call of each operation that names a young object gets "not found" (late_answers.py)."""
        ask(self.port, f"/late-answers?{'on' if on else 'off'}", self.host)

    def settle(self):
        """All objects that exist now are old."""
        ask(self.port, "/settle", self.host)

    def pass_maintenance_window(self):
        """RDS applies the pending changes of all instances."""
        ask(self.port, "/maintenance-window", self.host)

    def optimize_storage(self):
        """RDS takes the next step of storage, as it does some hours after the last."""
        ask(self.port, "/optimize-storage", self.host)

    def refuse_load_balancers(self, on=True):
        """CreateLoadBalancer fails with OperationNotPermitted."""
        ask(self.port, f"/refuse-load-balancers?{'on' if on else 'off'}", self.host)

    def fail_launches(self, text):
        """Every launch of a group fails with this StatusMessage, until it is None."""
        ask(self.port, "/fail-launches", self.host, (text or "").encode())

    def set_console(self, instance_id, output):
        """GetConsoleOutput returns these bytes."""
        ask(self.port, "/console", self.host, instance_id.encode() + b"=" + base64.b64encode(output))

    def set_next_zone(self, group, zone):
        """The group's next launch is in this zone, if the group has it and it has capacity."""
        ask(self.port, f"/next-zone?{group}={zone}", self.host)

    def set_full_zones(self, *zones):
        """Only these zones have no capacity."""
        ask(self.port, "/full-zones", self.host, " ".join(zones).encode())

    def set_snapshot_seconds(self, seconds):
        """A snapshot is pending for so long, also one that has begun."""
        ask(self.port, f"/snapshot-seconds?{seconds}", self.host)

    def stick_shutdowns(self, *instances):
        """Only these instances stay shutting-down when they are terminated, and keep their volumes."""
        ask(self.port, "/stick-shutdowns", self.host, " ".join(instances).encode())

    def publish_image(self, name):
        """Adds a newer image of Flatcar, and returns its id."""
        return json.loads(ask(self.port, f"/publish-image?{name}", self.host))

    def watch_nodes(self):
        """Returns the "changes" since the last call, the "losses" of running nodes, and what the "nodes" have now."""
        return json.loads(ask(self.port, "/watch-nodes", self.host))

    def evaluate_alarms(self, ahead_seconds=0):
        """Evaluates the alarms as if that time had passed without data. Returns the mails since the last call."""
        return json.loads(ask(self.port, "/evaluate-alarms", self.host, str(ahead_seconds).encode()))

    def set_unconfirmed(self, *addresses):
        ask(self.port, "/unconfirmed", self.host, " ".join(addresses).encode())

    def expire_registry_tokens(self, next_lifetime_seconds=""):
        """ECR's tokens end now. The next ones last so long, by default 12 hours."""
        ask(self.port, f"/expire-registry-tokens?{next_lifetime_seconds}", self.host)

    def registry_passwords(self):
        """Returns the passwords of ECR's valid tokens. Their user is AWS."""
        return json.loads(ask(self.port, "/registry-passwords", self.host))

    def reset(self):
        ask(self.port, "/moto-api/reset", self.host)

    def close(self):
        user, system = pathlib.Path(f"/proc/{self.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        Moto.seconds += (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")
        signal.pidfd_send_signal(self.process, signal.SIGKILL)
        select.select([self.process], [], [])
        os.close(self.process)


def ask(port, path, host, body=None):
    connection = http.client.HTTPConnection(host, port)
    with contextlib.closing(connection):
        connection.request("POST", path, body)
        response = connection.getresponse()
        assert response.status == 200
        return response.read()


class Proxy:
    """Stands before `endpoint` and notes every request. `before(index, request)` and `after(index, request)` run around the
    forwarding; `before` may give (status, body) to answer in AWS's place or change the request's body, and `rewrite(request, content)`
    gives the content of an answer that is no error as AWS would have it."""

    def __init__(self, endpoint):
        self.requests, self.lock = [], threading.Lock()
        self.before = self.after = self.rewrite = None
        target = urllib.parse.urlsplit(endpoint)
        proxy = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True  # else each body waits 40 ms behind its headers

            def handle(self):
                self.upstream = http.client.HTTPConnection(target.hostname, target.port, timeout=60)
                with contextlib.closing(self.upstream):
                    super().handle()

            def forward(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                request = Request(self.command, self.path, self.headers, body)
                with proxy.lock:
                    proxy.requests.append(request)
                    index = len(proxy.requests)
                answer = proxy.before(index, request) if proxy.before else None
                if answer is None:
                    headers = {k: v for k, v in self.headers.items() if k.lower() not in ("connection", "content-length")}
                    self.upstream.request(self.command, self.path, request.body, headers)
                    response = self.upstream.getresponse()
                    status, content = response.status, response.read()
                    if proxy.rewrite and status < 400:
                        content = proxy.rewrite(request, content)
                    kept = [(k, v) for k, v in response.getheaders()
                            if k.lower() not in ("content-length", "transfer-encoding", "connection", "date", "server")]
                    length = response.getheader("Content-Length") if self.command == "HEAD" else str(len(content))
                else:
                    status, content = answer
                    kept, length = [("x-amzn-RequestId", "from-the-proxy")], str(len(content))
                if proxy.after:
                    proxy.after(index, request)
                with contextlib.suppress(OSError):
                    self.send_response(status)
                    for name, value in kept:
                        self.send_header(name, value)
                    if length is not None:
                        self.send_header("Content-Length", length)
                    self.end_headers()
                    if self.command != "HEAD":
                        self.wfile.write(content)

            do_GET = do_PUT = do_POST = do_DELETE = do_HEAD = forward

            def log_message(self, *_):
                pass

        class Server(http.server.ThreadingHTTPServer):
            daemon_threads = True
            request_queue_size = 128  # terrace opens fifty connections at once; one that is dropped tries again after seconds

            def handle_error(self, *_):
                pass

        self.server = Server(("127.0.0.1", 0), Handler)
        self.endpoint = f"http://127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def clear(self):
        with self.lock:
            self.requests.clear()

    def close(self):
        self.server.shutdown()
        self.server.server_close()


def at_terminal(directory, program, arguments, environment):
    """Starts the program there, on a terminal of its own; gives its process id and the terminal's other side."""
    process, terminal = pty.fork()
    if process == 0:
        try:
            os.chdir(directory)
            os.execve(program, arguments, environment)
        finally:  # without a program to start, the child must not go on with the tests
            os._exit(127)
    return process, terminal


def environment(endpoint, **more):
    """A clean environment for terrace: fake credentials, the given endpoint, nothing of the operator's own."""
    kept = {k: v for k, v in os.environ.items() if not k.startswith(("AWS_", "TF_"))}
    kept.update(AWS_ACCESS_KEY_ID="AKIAIOSFODNN7EXAMPLE", AWS_SECRET_ACCESS_KEY="test-secret-key", AWS_ENDPOINT_URL=endpoint,
                AWS_EC2_METADATA_DISABLED="true", AWS_REGION=REGION, NO_COLOR="1", HOME="/nonexistent", **more)
    return kept


def web_identity_token(subject, audience="sts.amazonaws.com", issuer=GITHUB, seconds=3600):
    """Returns a token for AssumeRoleWithWebIdentity, as GitHub Actions gives one to a job."""
    claims = {"iss": issuer, "aud": audience, "sub": subject, "exp": int(time.time() + seconds)}
    parts = (b'{"alg":"RS256","typ":"JWT"}', json.dumps(claims).encode(), b"no signature")
    return ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in parts)


def ci_environment(endpoint, role, subject, folder):
    """Returns the environment of a CI job, which has only a token for `role`. The token's file is put in `folder`."""
    token = pathlib.Path(folder, "web-identity-token")
    token.write_text(web_identity_token(subject))
    kept = environment(endpoint, AWS_WEB_IDENTITY_TOKEN_FILE=str(token), AWS_ROLE_ARN=f"arn:aws:iam::{ACCOUNT}:role/{role}")
    del kept["AWS_ACCESS_KEY_ID"], kept["AWS_SECRET_ACCESS_KEY"]
    return kept


@functools.lru_cache(maxsize=8)
def session(endpoint):
    """Returns a function that gives the client of a service. All callers share that client."""
    import boto3
    @functools.cache
    def client(name):
        return boto3.client(name, endpoint_url=endpoint, region_name=REGION, aws_access_key_id="test",
                            aws_secret_access_key="test")
    return client


def inventory(endpoint):
    """Everything of the platform's kinds that the API holds: {type: set of ids as the state names them}."""
    client = session(endpoint)
    ec2, s3, iam, autoscaling = client("ec2"), client("s3"), client("iam"), client("autoscaling")

    def pages(api, operation, key):
        return [item for page in api.get_paginator(operation).paginate() for item in page[key]]

    tables = pages(ec2, "describe_route_tables", "RouteTables")
    groups = pages(ec2, "describe_security_groups", "SecurityGroups")
    born_with = {g["GroupId"] for g in groups if g["GroupName"] == "default"}  # every VPC has one, with rules
    buckets = [b["Name"] for b in s3.list_buckets()["Buckets"]]
    roles = [r["RoleName"] for r in pages(iam, "list_roles", "Roles") if not r["Path"].startswith("/aws-service-role/")]
    return {
        "aws_vpc": {v["VpcId"] for v in pages(ec2, "describe_vpcs", "Vpcs")},
        "aws_internet_gateway": {g["InternetGatewayId"] for g in pages(ec2, "describe_internet_gateways", "InternetGateways")},
        "aws_subnet": {s["SubnetId"] for s in pages(ec2, "describe_subnets", "Subnets")},
        "aws_route_table": {t["RouteTableId"] for t in tables if not any(a.get("Main") for a in t["Associations"])},
        "aws_route_table_association": {a["RouteTableAssociationId"] for t in tables for a in t["Associations"] if not a.get("Main")},
        "aws_vpc_endpoint": {e["VpcEndpointId"] for e in pages(ec2, "describe_vpc_endpoints", "VpcEndpoints")
                             if e["State"].lower() not in ("deleting", "deleted")},
        "aws_security_group": {g["GroupId"] for g in groups} - born_with,
        "security_group_rules": {r["SecurityGroupRuleId"] for r in pages(ec2, "describe_security_group_rules", "SecurityGroupRules")
                                 if r["GroupId"] not in born_with},
        "aws_key_pair": {k["KeyName"] for k in ec2.describe_key_pairs()["KeyPairs"]},
        "aws_launch_template": {t["LaunchTemplateId"] for t in pages(ec2, "describe_launch_templates", "LaunchTemplates")},
        "aws_autoscaling_group": {g["AutoScalingGroupName"] for g in pages(autoscaling, "describe_auto_scaling_groups", "AutoScalingGroups")},
        "aws_s3_bucket": set(buckets),
        "aws_s3_object": {f"{b}/{o['Key']}" for b in buckets for o in s3.list_objects_v2(Bucket=b).get("Contents", [])},
        "aws_iam_role": set(roles),
        "aws_iam_role_policy": {f"{r}:{p}" for r in roles for p in iam.list_role_policies(RoleName=r)["PolicyNames"]},
        "aws_iam_instance_profile": {p["InstanceProfileName"] for p in pages(iam, "list_instance_profiles", "InstanceProfiles")},
        "instances": {i["InstanceId"] for r in pages(ec2, "describe_instances", "Reservations") for i in r["Instances"]
                      if i["State"]["Name"] not in ("terminated", "shutting-down")},
    }


def added(now, before):
    """The part of an inventory that was not in `before`, empty kinds left out."""
    difference = {kind: ids - before.get(kind, set()) for kind, ids in now.items()}
    return {kind: ids for kind, ids in difference.items() if ids}


def in_states(cluster):
    """The same kinds as inventory(), as the state files of a cluster directory name them."""
    found = {}
    for path in sorted(pathlib.Path(cluster).glob("stacks/*/terraform.tfstate")):
        for resource in json.loads(path.read_text())["resources"]:
            if resource["mode"] != "managed":
                continue
            kind = resource["type"]
            kind = "security_group_rules" if kind.startswith("aws_vpc_security_group_") else kind
            for instance in resource["instances"]:
                attributes = instance["attributes"]
                if kind == "aws_s3_object":
                    identity = attributes["bucket"] + "/" + attributes["key"]
                elif kind == "aws_db_instance":
                    identity = attributes["identifier"]  # the emulator gives all of them one id
                elif kind == "aws_autoscaling_lifecycle_hook":
                    identity = attributes["autoscaling_group_name"] + "/" + attributes["name"]
                else:
                    identity = attributes["id"]
                if identity in found.setdefault(kind, set()):
                    raise AssertionError(f"{kind} {identity} stands twice in the states")
                found[kind].add(identity)
    return found


def tls_server(handler, folder):
    """A server for HTTPS on a free port, and the certificate in `folder` that its clients must trust."""
    certificate, key = pathlib.Path(folder, "cert.pem"), pathlib.Path(folder, "key.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=registry", "-addext",
                    "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate], check=True, stderr=subprocess.DEVNULL)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server, certificate


class Terrace:
    """The binary under test, run in one directory with one environment."""

    def __init__(self, directory, environment):
        self.program = os.environ["TERRACE"]
        self.directory, self.environment = str(directory), environment

    def start(self, *arguments, **more):
        return subprocess.Popen([self.program, *arguments], cwd=self.directory, env=self.environment, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **more)

    def __call__(self, *arguments, expect=0, timeout=300):
        process = self.start(*arguments)
        output, _ = process.communicate(timeout=timeout)
        if expect is not None and process.returncode != expect:
            raise AssertionError(f"terrace {' '.join(arguments)}: exit code {process.returncode}, expected {expect}\n{output}")
        return without_progress(output)
