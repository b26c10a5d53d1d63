"""The cluster's certificates: judged by the openssl program and by real TLS handshakes, published in the emulated SSM, made by
an operator at a terminal, two operators at once, and runs that are killed."""
import base64
import functools
import json
import os
import pathlib
import select
import shutil
import socket
import ssl
import stat
import subprocess
import threading
import unittest

import cluster
import moments
import world

PASSPHRASE = "correct horse battery"
NAMES = ["rootCA", "etcd-ca", "etcd-server", "etcd-peer", "etcd-client", "site"]
PARAMETER = "/harbor/etcd/ca"


def openssl(*arguments, directory=None, expect=0, given=None):
    done = subprocess.run(["openssl", *arguments], cwd=directory, input=given, capture_output=True, text=True,
                          env=dict(os.environ, P=PASSPHRASE))
    if done.returncode != expect:
        raise AssertionError(f"openssl {' '.join(arguments)}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


@functools.cache
def public_key(pem):
    """Decrypting a key is slow on purpose, and many runs leave the same key."""
    return openssl("pkey", "-passin", "env:P", "-pubout", given=pem)


def handshake(directory, server, server_name, client=None):
    """A TLS server with one of the certificates and a client that trusts the root alone; with `client`, the server asks for its
    certificate. Gives the verified certificate the client saw, and the one the server saw."""
    def context(side, certificate):
        made = ssl.SSLContext(side)
        made.load_verify_locations(directory / "certs/rootCA.pem")
        if certificate:
            made.load_cert_chain(directory / f"certs/{certificate}.pem", directory / f"certs/{certificate}-key.pem")
        return made

    serving = context(ssl.PROTOCOL_TLS_SERVER, server)
    serving.verify_mode = ssl.CERT_REQUIRED if client else ssl.CERT_NONE
    seen = {}
    ours, theirs = socket.socketpair()

    def serve():
        try:
            with serving.wrap_socket(theirs, server_side=True) as connection:
                seen["client"] = connection.getpeercert()
                connection.sendall(b"ready")
        except ssl.SSLError as error:
            seen["error"] = error
            theirs.close()

    thread = threading.Thread(target=serve)
    thread.start()
    try:
        with context(ssl.PROTOCOL_TLS_CLIENT, client).wrap_socket(ours, server_hostname=server_name) as connection:
            if connection.recv(5) != b"ready":
                raise ssl.SSLError("the server ended the connection")
            return connection.getpeercert(), seen.get("client")
    finally:
        ours.close()
        thread.join()


class CertsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.proxy = world.Proxy(cls.moto.endpoint)

    @classmethod
    def tearDownClass(cls):
        cls.proxy.close()
        cls.moto.close()

    def setUp(self):
        self.proxy.before = self.proxy.after = None
        self.moto.reset()
        self.cluster = self.new_directory()
        self.terrace, self.directory = self.cluster.terrace, self.cluster.directory
        self.certs = self.directory / "certs"
        self.ssm = world.session(self.moto.endpoint)("ssm")

    def new_directory(self):
        made = cluster.Cluster(self.proxy.endpoint)
        self.addCleanup(made.close)
        made.terrace.environment["TERRACE_CA_PASSPHRASE"] = PASSPHRASE
        return made

    def published(self):
        parameter = self.ssm.get_parameter(Name=PARAMETER, WithDecryption=True)["Parameter"]
        self.assertEqual(parameter["Type"], "SecureString")
        return parameter["Value"]

    def files(self):
        return {path.name: path.read_text() for path in self.certs.glob("*.pem")}

    def refused(self, *command, words, directory=None):
        before = self.files()
        output = (directory or self.terrace)(*command, expect=1)
        flowing = " ".join(output.split())
        for word in words:
            self.assertIn(word, flowing)
        self.assertEqual(self.files(), before)

    def states(self, code=0):
        return {one["name"]: one["state"] for one in json.loads(self.terrace("certs", "show", "-json", expect=code))["certificates"]}

    def assert_whole(self):
        self.assertEqual(self.states(), {name: "good" for name in NAMES})
        openssl("verify", "-x509_strict", "-CAfile", "certs/rootCA.pem", "certs/etcd-ca.pem", "certs/site.pem", directory=self.directory)
        for name in ("etcd-server", "etcd-peer", "etcd-client"):
            openssl("verify", "-x509_strict", "-CAfile", "certs/rootCA.pem", "-untrusted", "certs/etcd-ca.pem", f"certs/{name}.pem",
                    directory=self.directory)
        for name in NAMES:
            key = public_key((self.certs / f"{name}-key.pem").read_text())
            self.assertEqual(key, openssl("x509", "-in", f"certs/{name}.pem", "-pubkey", "-noout", directory=self.directory))
            self.assertEqual(stat.S_IMODE((self.certs / f"{name}-key.pem").stat().st_mode), 0o600)
            self.assertEqual("ENCRYPTED" in (self.certs / f"{name}-key.pem").read_text(), name in ("rootCA", "etcd-ca"))
        self.assertTrue(self.published().startswith((self.certs / "etcd-ca.pem").read_text() + (self.certs / "rootCA.pem").read_text()))

    def test_made_shown_and_used_in_handshakes(self):
        shown = self.terrace("certs", "show", expect=1)
        self.assertIn("certs/rootCA.pem", shown)
        self.assertIn("is not published yet", shown)
        self.assertIn("Published the etcd CA", self.terrace("certs", "create"))
        self.assert_whole()
        text = openssl("x509", "-in", "certs/etcd-server.pem", "-noout", "-text", directory=self.directory)
        for words in ("prime256v1", "DNS:localhost", "DNS:*.etcd.harbor.internal", "IP Address:127.0.0.1", "TLS Web Server Authentication"):
            self.assertIn(words, text)

        seen, _ = handshake(self.directory, "site", "ci.harbor.internal")
        self.assertIn(("DNS", "*.harbor.internal"), seen["subjectAltName"])
        seen, client = handshake(self.directory, "etcd-server", "localhost", client="etcd-client")
        self.assertIn((("commonName", "etcd-client"),), client["subject"])
        handshake(self.directory, "etcd-peer", "a.etcd.harbor.internal", client="etcd-peer")
        with self.assertRaises(ssl.SSLError):
            handshake(self.directory, "site", "elsewhere.example")
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            handshake(self.directory, "etcd-server", "localhost", client="site")  # no client of etcd
        # What a node makes of the published CA: a key of its own and a certificate that others trust through the root.
        (self.directory / "bundle.pem").write_text(self.published())
        openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "node-key.pem", "-subj", "/CN=i-1",
                "-addext", "subjectAltName=IP:10.10.1.5", "-out", "node.csr", directory=self.directory)
        openssl("x509", "-req", "-in", "node.csr", "-CA", "bundle.pem", "-CAkey", "bundle.pem", "-copy_extensions", "copy", "-days", "2",
                "-out", "node.pem", directory=self.directory)
        openssl("verify", "-CAfile", "certs/rootCA.pem", "-untrusted", "bundle.pem", "-verify_ip", "10.10.1.5", "node.pem",
                directory=self.directory)

        before = self.files()
        self.assertIn("Nothing to do", self.terrace("certs", "create"))
        report = json.loads(self.terrace("certs", "create", "-json"))
        self.assertEqual(report["etcd_ca"], {"parameter": PARAMETER, "published": "same"})
        self.assertEqual(self.files(), before)
        self.assertIn("*.pem", (self.directory / ".gitignore").read_text().split())

    def test_no_secret_leaves(self):
        self.terrace.environment.update(TF_LOG="trace", TF_LOG_PATH=str(self.directory / "log"))
        output = self.terrace("certs", "create") + self.terrace("certs", "show") + self.terrace("certs", "show", "-json")
        log = (self.directory / "log").read_text()
        self.assertIn("PutParameter", log)
        key = openssl("pkey", "-in", "certs/etcd-ca-key.pem", "-passin", "env:P", directory=self.directory)
        encoded = base64.b64encode(self.published().encode()).decode()
        for text in (output, log):
            for secret in (PASSPHRASE, "PRIVATE KEY", key.split("\n")[1], encoded[:60]):
                self.assertNotIn(secret, text)

    def test_renewal_before_the_end(self):
        self.terrace("certs", "create")
        # The same certificate with ten days left, made by openssl.
        openssl("x509", "-in", "certs/site.pem", "-signkey", "certs/site-key.pem", "-x509toreq", "-copy_extensions", "copy",
                "-out", "site.csr", directory=self.directory)
        openssl("x509", "-req", "-in", "site.csr", "-CA", "certs/rootCA.pem", "-CAkey", "certs/rootCA-key.pem", "-passin", "env:P",
                "-copy_extensions", "copy", "-days", "10", "-out", "certs/site.pem", directory=self.directory)
        self.assertEqual(self.states()["site"], "expiring")
        shown = " ".join(self.terrace("certs", "show").split())
        self.assertRegex(shown, 'Warning: A certificate expires soon certs/site.pem is valid for (9|10) more days. To renew it, run "terrace certs renew site"')
        key = (self.certs / "site-key.pem").read_text()
        self.assertIn("certs/site.pem", self.terrace("certs", "renew"))
        self.assertEqual((self.certs / "site-key.pem").read_text(), key)
        self.assert_whole()

    def test_new_keys(self):
        self.terrace("certs", "create")
        before, first = self.files(), self.published()
        self.terrace("certs", "renew", "-new-key", "etcd-ca")
        self.assert_whole()
        self.assertNotEqual(self.files()["etcd-ca-key.pem"], before["etcd-ca-key.pem"])
        # Nodes still trust what the CA before it has signed.
        self.assertIn(before["etcd-ca.pem"], self.published())
        self.assertNotEqual(self.published(), first)
        self.terrace("certs", "renew", "-new-key", "rootCA")
        self.assert_whole()
        self.refused("certs", "renew", "-new-key", words=["name of one certificate"])
        self.refused("certs", "renew", "-new-key", "rootCA", "etcd-ca", words=["name of one certificate"])

    def test_the_site_stands_for_the_domain(self):
        self.terrace("certs", "create")
        (self.directory / "stacks/vpc/domain.tf").write_text('variable "domain" {\n  type = string\n}\n')
        with open(self.directory / "cluster.tfvars", "a") as values:
            values.write('domain = "harbor.example"\n')
        self.assertEqual(self.states(1)["site"], "stale")
        self.assertEqual(self.terrace("certs", "create").split()[:2], ["Created", "certs/site.pem"])
        self.assert_whole()
        handshake(self.directory, "site", "ci.harbor.example")

    def test_a_bought_site_certificate_is_left_alone(self):
        self.terrace("certs", "create")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "certs/site-key.pem",
                "-subj", "/CN=harbor.example", "-out", "certs/site.pem", directory=self.directory)
        self.assertEqual(self.states()["site"], "foreign")
        self.assertIn("is not changed", " ".join(self.terrace("certs", "show").split()))
        before = self.files()
        self.terrace("certs", "create")
        self.terrace("certs", "renew")
        self.assertEqual(self.files(), before)
        self.refused("certs", "renew", "site", words=["was issued by CN=harbor.example", "does not overwrite it"])

    def test_bad_input(self):
        self.assertIn("rootCA, etcd-ca, etcd-server, etcd-peer, etcd-client, site",
                      " ".join(self.terrace("certs", "renew", "sites", expect=1).split()))
        del self.terrace.environment["TERRACE_CA_PASSPHRASE"]
        self.refused("certs", "create", words=["Set TERRACE_CA_PASSPHRASE"])
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = "short"
        self.refused("certs", "create", words=["at least 8 characters", "Nothing was changed"])
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = PASSPHRASE
        self.terrace("certs", "create")
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = PASSPHRASE + "?"
        self.refused("certs", "renew", "-new-key", "rootCA", words=["certs/rootCA-key.pem: wrong passphrase"])

    def test_two_operators(self):
        self.terrace("certs", "create")
        other = self.new_directory()
        self.assertIn("is not the published one", other.terrace("certs", "show", expect=1))
        before = self.published()
        output = " ".join(other.terrace("certs", "create", expect=1).split())
        self.assertIn('Run "terrace up s3" on the machine that created it', output)
        self.assertEqual(list((other.directory / "certs").glob("*.pem")), [])
        shutil.copytree(self.certs, other.directory / "certs", dirs_exist_ok=True)
        self.assertIn("Nothing to do", other.terrace("certs", "create"))
        self.assertEqual(self.published(), before)
        # Whoever has the certificates without the root's key can do what needs no signature.
        (other.directory / "certs/rootCA-key.pem").unlink()
        other.terrace("certs", "show")
        other.terrace("certs", "renew", "etcd-client")
        self.assertIn("Run this command on the machine that created it", " ".join(other.terrace("certs", "renew", "site", expect=1).split()))

    def test_one_process_at_a_time(self):
        # The first is held at its request for the parameter; the second must not wait for it, nor work beside it.
        arrived, go_on = threading.Event(), threading.Event()

        def hold(_, request):
            if request.operation == "GetParameter" and not arrived.is_set():
                arrived.set()
                go_on.wait(60)

        self.proxy.before = hold
        first = self.terrace.start("certs", "create")
        self.assertTrue(arrived.wait(60))
        self.assertIn("The certificates are locked", self.terrace("certs", "create", expect=1))
        go_on.set()
        output, _ = first.communicate(timeout=60)
        self.assertEqual(first.returncode, 0, output)
        self.assert_whole()

    def test_killed_at_any_request_goes_on(self):
        self.terrace("up", "-auto-approve", "s3")
        moto = self.moto
        for command in (("create",), ("renew", "-new-key", "etcd-ca")):
            recorder = moments.Recorder(moto, self.directory)
            recorder.terrace.environment["TERRACE_CA_PASSPHRASE"] = PASSPHRASE
            for moment in recorder.run("certs", *command, also_before=True):
                self.addCleanup(moment.moto.close)
                with self.subTest(command=command, moment=str(moment)):
                    moto = moment.moto  # the next command starts from the last result
                    moment.restore(self.terrace)
                    self.ssm = world.session(moto.endpoint)("ssm")
                    self.terrace("certs", *command)
                    self.assert_whole()
                    self.assertEqual(json.loads(self.terrace("certs", "show", "-json"))["local_copy"], "same")
            self.assertGreater(len(recorder.proxy.requests), 1)
            self.assertGreater(len(recorder.moments), 1)

    def test_the_session_lock_is_honoured(self):
        self.terrace("up", "-auto-approve", "s3")
        lock = {"id": "1", "who": "ada@tower", "created": "2026-01-01T00:00:00Z", "why": "rolling etcd"}
        s3 = world.session(self.moto.endpoint)("s3")
        s3.put_object(Bucket=f"{world.ACCOUNT}-harbor-config", Key="session-lock.json", Body=json.dumps(lock).encode())
        for command in (("create",), ("renew",), ("delete", "-auto-approve")):
            self.refused("certs", *command, words=["ada@tower", "rolling etcd", "Nothing was changed"])
        self.terrace("certs", "show", expect=1)

    def test_delete_leaves_nothing(self):
        self.terrace("up", "-auto-approve", "s3")
        self.terrace("certs", "create")
        self.refused("certs", "delete", words=["Deletion cancelled"])
        self.terrace("certs", "delete", "-auto-approve")
        self.assertEqual(self.files(), {})
        self.assertEqual(self.ssm.describe_parameters()["Parameters"], [])
        self.refused("certs", "fetch", words=["The config bucket has no certificates"])
        self.assertIn("This cluster has no certificates", self.terrace("certs", "delete"))
        self.terrace("certs", "create")
        self.assert_whole()

    def at_a_terminal(self, answers, *command):
        """Runs terrace on a terminal of its own and gives each answer when its question stands there; gives (exit code, output)."""
        environment = dict(self.terrace.environment, TERM="xterm")
        environment.pop("TERRACE_CA_PASSPHRASE", None)
        pid, terminal = world.at_terminal(self.directory, self.terrace.program, [self.terrace.program, *command], environment)
        output = ""
        while True:
            if not select.select([terminal], [], [], 60)[0]:
                raise AssertionError("nothing came for a minute after: " + output)
            try:
                data = os.read(terminal, 4096)
            except OSError:  # the other side has ended
                data = b""
            if not data:
                break
            output += data.decode()
            if answers and answers[0][0] in output.rsplit("\n", 1)[-1]:
                os.write(terminal, answers.pop(0)[1].encode())
                output += "\n"
        os.close(terminal)
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), output

    def test_the_passphrase_is_asked_for_without_an_echo(self):
        code, output = self.at_a_terminal([("New passphrase", PASSPHRASE + "\n"), ("Repeat the passphrase", "something else\n")], "certs", "create")
        self.assertEqual(code, 1)
        self.assertIn("The passphrases do not match", output)
        code, output = self.at_a_terminal([("New passphrase", "\x03")], "certs", "create")
        self.assertEqual(code, 1)
        self.assertIn("No passphrase entered", output)
        self.assertEqual(self.files(), {})
        code, output = self.at_a_terminal([("New passphrase", PASSPHRASE + "\n"), ("Repeat the passphrase", PASSPHRASE + "\n")], "certs", "create")
        self.assertEqual(code, 0, output)
        self.assertNotIn(PASSPHRASE, output)
        code, output = self.at_a_terminal([("Passphrase for", PASSPHRASE + "\n")], "certs", "renew", "site")
        self.assertEqual(code, 0, output)
        self.assert_whole()


if __name__ == "__main__":
    unittest.main(verbosity=2)
