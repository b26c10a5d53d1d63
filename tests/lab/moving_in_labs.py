"""The shop's README in a new account whose domain already has mail. ./terrace-dev lab-test runs this case."""

import json
import pathlib
import shlex

import documents
import lab
import new_account
import starter_shop
from document_labs import APPROVAL, shell_in

PAGE, HEADING = "platform/apps/shop/README.md", "A shop"
# The lab reaches no registry, so the image is imported: on the etcd node, so that the worker must pull it. The public
# names resolve only in the emulator's DNS.
STAND_INS = """
export DOCKER_CONFIG={root}.docker
on_node() {{
  for socket in {lab}/nodes/*/disk/run/docker.sock; do
    if command docker -H "unix://$socket" node ls >/dev/null 2>&1; then break; fi
  done
  command docker -H "unix://$socket" "$@"
}}
docker() {{
  if [ "$1" != build ]; then on_node "$@"; return; fi
  tar -C {root} -c . | on_node import -c 'WORKDIR /app' -c 'CMD ["sh", "bin/web"]' - "$5"
}}
curl() {{ command curl -fsS --connect-to ::127.0.0.1: "$@"; }}
"""


class MovingIn(lab.LabCase):
    def add_record(self, name: str, kind: str, values: list[str]) -> None:
        record = {"Name": name, "Type": kind, "TTL": 300, "ResourceRecords": [{"Value": each} for each in values]}
        batch = shlex.quote(json.dumps({"Changes": [{"Action": "CREATE", "ResourceRecordSet": record}]}))
        self.account.aws(f"route53 change-resource-record-sets --hosted-zone-id {self.zone} --change-batch {batch}")

    def records(self) -> list[dict]:
        return self.account.aws(f"route53 list-resource-record-sets --hosted-zone-id {self.zone}")["ResourceRecordSets"]

    def setUp(self) -> None:
        self.account = new_account.NewAccount("-https", "-applications")
        self.addCleanup(self.account.close)
        made = self.account.aws("route53 create-hosted-zone --name example.com --caller-reference old")
        self.zone = made["HostedZone"]["Id"]
        self.account.control("/settle")
        self.add_record("example.com", "MX", ["10 mail.example.net."])
        registrar = json.dumps({"example.com": {"NS": made["DelegationSet"]["NameServers"]}})
        self.resolver = json.loads(self.account.run("exec", "curl", "-s", "-d", registrar, "127.0.0.1:4566/public-dns"))
        self.account.shell("terrace new harbor -allow-ssh-cidr=192.0.2.1/32")
        self.account.cwd /= "harbor"
        self.account.shell("terrace certs create")

    @documents.runs("platform/apps/shop/README.md", "A shop")
    def test_the_shops_readme(self) -> None:
        (settings,) = [block.text for block in documents.blocks(PAGE) if block.language == "hcl"]
        with (self.account.cwd / "cluster.tfvars").open("a") as values:
            values.write(settings)
        root = pathlib.Path(self.account.folder.name, "image")
        starter_shop.write_root(root, self.account.cwd / "apps/shop")
        shell = shell_in(self.account, PAGE, TERRACE_DNS_SERVER=self.resolver, **self.account.variables)
        shell.placeholders = {"REGISTRY": starter_shop.REGISTRY, "CLUSTER": "harbor"}
        shell.functions += STAND_INS.format(lab=self.account.directory, root=root)

        printed = shell.run(HEADING, 0, answers=APPROVAL)
        servers = json.loads(self.account.shell("terrace output -json route53 name_servers"))
        self.assertEqual([each for each in servers if each not in printed], [])
        self.add_record("apps.example.com", "NS", servers)
        before = self.records()

        self.assertRegex(shell.run(HEADING, 1, answers=APPROVAL, timeout=900), r"order \d+")
        self.assertEqual(json.loads(self.account.shell("terrace status -json"))["health"]["problems"], [])
        self.assertEqual(self.records(), before)


if __name__ == "__main__":
    lab.main()
