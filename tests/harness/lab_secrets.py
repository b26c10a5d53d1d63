"""The secrets of a lab, and all that somebody else could read of it: environments and arguments of its processes, journals, user-data,
files that not only their owner may read, the bucket. The host sees all of it."""
import json
import pathlib
import stat
import sys

PASSPHRASE, DEPLOY_KEY = "the-operators-own-passphrase", "deploy-key-of-the-applications"
BUCKET, SSM = "123456789012-lab-cloudinit", "/lab/etcd/ca"
# What a program on a node may ask instance metadata for.
ASK = """
import sys, urllib.request as r
base = 'http://169.254.169.254/latest/'
token = r.urlopen(r.Request(base + 'api/token', method='PUT', headers={'X-aws-ec2-metadata-token-ttl-seconds': '60'})).read().decode()
get = lambda path: r.urlopen(r.Request(base + path, headers={'X-aws-ec2-metadata-token': token})).read().decode()
print(get('user-data') if sys.argv[1] == 'user-data' else get('meta-data/iam/security-credentials/' + get('meta-data/iam/security-credentials/')))
"""


def plant(lab):
    """What an operator brings: certificates with a passphrase, and a repository that only the deploy key opens."""
    lab.run("exec", "terrace", "certs", "create", TERRACE_CA_PASSPHRASE=PASSPHRASE)
    lab.run("exec", "aws", "ssm", "put-parameter", "--region", "us-west-2", "--type", "SecureString", "--name", "/lab/apps/deploy-key", "--value", DEPLOY_KEY)
    lab.run("exec", "sed", "-i", 's/^# apps_repository.*/apps_repository = "git@192.0.2.7:apps.git"/', "cluster.tfvars")
    lab.run("exec", "terrace", "apply", "-auto-approve", "worker")
    lab.run("kill", "worker")  # it takes up its configuration as it boots


def key_lines(pem):
    """Lines of the private keys in a text of PEM blocks. Behind the second one a key on a curve holds its public half alone."""
    lines, inside = [], False
    for line in pem.splitlines():
        if line.startswith("-----"):
            inside = line.startswith("-----BEGIN") and "PRIVATE KEY" in line
        elif inside:
            lines.append(line)
    return lines[:2]


def secrets(lab):
    """{what it is: the text that must not show}"""
    found = {"the passphrase": PASSPHRASE, "the deploy key": DEPLOY_KEY}
    parameter = json.loads(lab.run("exec", "aws", "ssm", "get-parameter", "--region", "us-west-2", "--with-decryption", "--name", SSM))["Parameter"]
    assert parameter["Type"] == "SecureString", parameter["Type"]
    texts = {"the key of etcd's CA": parameter["Value"]}
    texts |= {f"{path.name} of the operator": path.read_text() for path in (lab.directory / "lab/certs").glob("*-key.pem")}
    for name, node in lab.all_nodes().items():
        texts[f"{name}'s key"] = pathlib.Path(node["disk"], "var/lib/terrace/tls/node.key").read_text()
        credentials = json.loads(lab.run("exec", f"-node={name}", sys.executable, "-c", ASK, "credentials"))
        found[f"{name}'s secret access key"], found[f"{name}'s session token"] = credentials["SecretAccessKey"], credentials["Token"]
    for what, text in texts.items():
        for number, line in enumerate(key_lines(text)):
            found[f"{what}, line {number}"] = line
    return found


def processes(hub):
    """Of the lab: the hub's and all below it."""
    parents = {}
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            parents[int(path.parent.name)] = int(path.read_text().rsplit(")", 1)[1].split()[1])
        except OSError:
            continue
    below = {hub}
    while more := {pid for pid, parent in parents.items() if parent in below} - below:
        below |= more
    return below


def shown(lab):
    """{where: text} of all that somebody else could read."""
    texts = {}
    for pid in processes(lab.hub()):
        for what in ("environ", "cmdline"):
            try:
                texts[f"{what} of {pid}"] = pathlib.Path(f"/proc/{pid}/{what}").read_bytes().decode("latin-1")
            except OSError:
                continue
    for name, node in lab.all_nodes().items():
        texts[f"the journal of {name}"] = pathlib.Path(node["log"]).read_text(errors="replace")
        texts[f"the user-data of {name}"] = lab.run("exec", f"-node={name}", sys.executable, "-c", ASK, "user-data")
        for path in pathlib.Path(node["disk"]).rglob("*"):
            try:
                if path.is_file() and stat.S_IMODE(path.stat().st_mode) & 0o077:
                    texts[str(path)] = path.read_bytes().decode("latin-1")
            except OSError:
                continue  # replaced meanwhile
    texts["the lab's log"] = (lab.directory / "lab.log").read_text(errors="replace")
    copy = lab.directory.parent / "bucket"
    lab.run("exec", "aws", "s3", "cp", "--quiet", "--recursive", f"s3://{BUCKET}", str(copy))
    texts |= {f"s3://{BUCKET}/{path.relative_to(copy)}": path.read_bytes().decode("latin-1") for path in copy.rglob("*") if path.is_file()}
    return texts
