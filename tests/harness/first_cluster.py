"""Runs the steps that a plain `terrace new` prints, in a new account with real nodes."""

import documents
import lab
import new_account
from polling import until


class FirstClusterCase(lab.LabCase):
    def follow_the_steps(self) -> None:
        account = new_account.NewAccount()
        self.addCleanup(account.close)
        account.variables |= {"TF_CLI_ARGS_up": "-wait"}  # it waits for the nodes as it does on AWS
        account.shell("terrace new harbor")
        account.cwd /= "harbor"
        (block,) = documents.commands("platform/cluster/README.md", "Create the cluster")
        said = account.shell(block.script.strip(), "yes\n")
        launches = str(account.aws("autoscaling describe-scaling-activities --auto-scaling-group-name harbor-etcd"))
        self.assertIn("Authentication Failure", launches, "the account's first launch")
        self.assertIn("The cluster works", said)
        self.assertEqual(sorted(node["role"] for node in account.all_nodes().values()), ["etcd", "worker"])
        self.assertRegex(account.shell("terrace status"), r"(?m)^Healthy\.")  # a slow run prints its progress first
        account.shell("terrace apps deploy apps/example")
        self.assertEqual(account.run("exec", "-node=worker-1", "curl", "-sm5", "http://127.0.0.1:8080/"), "hello\n")
        self.assertIn("1 of 1 application ready", account.shell("terrace status -check"))
        account.shell("terrace down all", "harbor\nyes\n")
        self.assertEqual(account.denied(), [])
        until("the nodes are gone", lambda: not account.all_nodes())
