"""An empty lab with containers, in an emulated AWS account that was opened today."""

import json
import pathlib
import shlex
import tempfile

import lab
import swarm

# The image of the example application and the self-test.
IMAGE = "busybox:1.37"
PROGRAMS = ["sh", "grep", "head", "httpd", "mkdir", "nc", "sleep", "timeout", "wc", "wget"]


class NewAccount(lab.Lab):
    """`options` are those of `lab up`. Its nodes have IMAGE."""

    def __init__(self, *options: str) -> None:
        self.variables = {"TERRACE_CA_PASSPHRASE": "correct horse battery"}
        with tempfile.TemporaryDirectory(prefix="image-") as folder:
            image = swarm.save_image(pathlib.Path(folder, "image.tar"), IMAGE, PROGRAMS, {})
            super().__init__("-empty", "-containers", "-new-account", f"-preload={image}", *options)

    def shell(self, line: str, typed: str = "", expect: int | None = 0) -> str:
        """Runs a command line with `typed` as its input."""
        variables = [f"{name}={value}" for name, value in self.variables.items()]
        return self.run(
            "exec", "env", *variables, "sh", "-c", f"printf %s {shlex.quote(typed)} | {line}", expect=expect
        )

    def aws(self, line: str) -> dict:
        """Runs the AWS CLI as the account's owner."""
        return json.loads(self.run("exec", "aws", *shlex.split(line)).strip() or "{}")

    def become_operator(self) -> None:
        """Restricts shell() to the policy that `terrace permissions` prints in the current directory."""
        paths = self.shell(f"terrace permissions -out={self.folder.name}/policy").split()
        self.become_user([pathlib.Path(each) for each in paths])

    def become_user(self, policies: list[pathlib.Path]) -> None:
        """Restricts shell() to the policies in these files."""
        self.control("/late-answers?off")
        self.aws("iam create-user --user-name operator")
        for path in policies:
            policy = self.aws(f"iam create-policy --policy-name {path.stem} --policy-document file://{path}")["Policy"]
            self.aws(f"iam attach-user-policy --user-name operator --policy-arn {policy['Arn']}")
        key = self.aws("iam create-access-key --user-name operator")["AccessKey"]
        self.control("/settle")
        self.control("/late-answers?on")
        self.variables |= {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}

    def denied(self) -> list[str]:
        """Returns the calls that IAM has denied, to users and to nodes."""
        return [call for call in self.control("/strict")["refused"] if "AccessDenied" in call or "Unauthorized" in call]
