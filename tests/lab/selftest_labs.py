"""`terrace selftest` with real nodes, in a new account. ./terrace-dev lab-test runs these cases."""

import re

import lab
import new_account
from polling import until


class Selftest(lab.LabCase):
    def start(self, *options: str) -> None:
        self.account = new_account.NewAccount("-https", "-applications", "-backups", *options)
        self.addCleanup(self.account.close)

    def outcomes(self, output: str) -> dict[str, str]:
        print(output, flush=True)
        until("the nodes are gone", lambda: not self.account.all_nodes())
        self.assertEqual(self.account.aws("s3api list-buckets")["Buckets"], [])
        self.assertEqual(self.account.aws("rds describe-db-instances")["DBInstances"], [])
        self.assertEqual([each for each in self.account.aws("ec2 describe-vpcs")["Vpcs"] if not each["IsDefault"]], [])
        return {name: outcome for outcome, name in re.findall(r"(?m)^(passed|failed|left out) +(\S+)", output)}

    def test_every_check_passes_with_the_printed_policy(self) -> None:
        self.start()
        self.account.aws(
            "service-quotas request-service-quota-increase --service-code ec2 --quota-code L-1216C47A --desired-value 6"
        )
        self.account.shell("terrace new harbor -allow-ssh-cidr=192.0.2.1/32")
        self.account.cwd /= "harbor"
        self.account.become_operator()
        outcomes = self.outcomes(self.account.shell("terrace selftest", "yes\n"))
        self.assertEqual(
            {name for name, outcome in outcomes.items() if outcome != "passed"},
            {"routing-mesh", "registry", "deploy-role", "acm", "node-roles", "long-term"},
        )
        self.assertEqual(self.account.denied(), [])

    def test_on_the_free_plan_it_skips_checks_beyond_the_quota_and_reports_a_failure(self) -> None:
        self.start("-free-plan")
        self.account.control("/refuse-load-balancers?on")
        output = self.account.shell("terrace selftest -auto-approve", expect=1)
        outcomes = self.outcomes(output)
        self.assertIn("The self-test failed: load-balancer\n", output)
        self.assertEqual(
            [outcomes[name] for name in ("replace-etcd", "two-workers", "restore", "databases", "remove")],
            ["left out", "left out", "passed", "passed", "passed"],
        )


if __name__ == "__main__":
    lab.main()
