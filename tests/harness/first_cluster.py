"""Runs the README's "A first cluster" word for word, in a new account with real nodes."""

import documents
import lab
import new_account
from polling import until


def readme_commands() -> list[str]:
    blocks = documents.commands("README.md", "A first cluster")
    return [line.partition("#")[0].strip() for block in blocks for line in block.script.splitlines()]


class FirstClusterCase(lab.LabCase):
    def follow_the_readme(self, *options: str, with_policy: bool = False, waits: bool = True) -> None:
        """With `waits`, `up` waits for the nodes as it does on AWS. Otherwise it behaves as on any emulator."""
        account = new_account.NewAccount(*options)
        self.addCleanup(account.close)
        account.variables |= {"EDITOR": "true"} | ({"TF_CLI_ARGS_up": "-wait"} if waits else {})
        answers = {"terrace up worker": "yes\n", "terrace down all": "harbor\nyes\n"}
        said = {}
        for line in readme_commands():
            if line.startswith("cd "):
                account.cwd /= line.split()[1]
                if with_policy:
                    account.become_operator()
                continue
            if line == "terrace down all":
                self.assertEqual(
                    account.run("exec", "-node=worker-1", "curl", "-sm5", "http://127.0.0.1:8080/"), "hello\n"
                )
                self.assertIn("1 of 1 application ready", account.shell("terrace status -check"))
            said[line] = account.shell(line, answers.get(line, ""))
        self.assertIn("Authentication Failure", said["terrace up worker"], "the account's first launch")
        if waits:
            self.assertIn("The cluster works", said["terrace up worker"])
            self.assertRegex(said["terrace status"], r"(?m)^Healthy\.")  # a slow run prints its progress first
        self.assertEqual(account.denied(), [])
        until("the nodes are gone", lambda: not account.all_nodes())
