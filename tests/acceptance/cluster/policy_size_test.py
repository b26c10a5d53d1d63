"""The stack applications accepts exactly as many databases as fit into the inline policies of etcd's role."""

import json
import unittest

import cluster
import world

IAM_LIMIT = 10240


def with_databases(names: list[str]) -> str:
    return "{ " + ", ".join(f"{name} = {{ database = true }}" for name in names) + " }"


class PolicySizeTest(unittest.TestCase):
    def test_the_validation_knows_the_size_of_the_policies(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        harbor = cluster.Cluster(moto.endpoint, stacks=("s3", "iam", "alarms", "applications"))
        self.addCleanup(harbor.close)
        harbor.set("alarm_emails", '["ops@example.com"]')
        long_names = [f"app{number:029}" for number in range(41)]

        harbor.set("applications", with_databases([*long_names, "e" * 8, "c" * 10, "a" * 11, "b" * 16]))
        refusal = " ".join(harbor.terrace("plan", "all", expect=1).replace("│", " ").split())
        self.assertIn("Too many applications have database = true", refusal)
        self.assertIn("44 databases fit", refusal)

        harbor.set("applications", with_databases([*long_names, "e" * 8, "c" * 10, "a" * 11, "b" * 15]))
        harbor.terrace("up", "-auto-approve", "all")
        iam = world.session(moto.endpoint)("iam")
        policies = [
            iam.get_role_policy(RoleName="harbor-etcd", PolicyName=name)["PolicyDocument"]
            for name in iam.list_role_policies(RoleName="harbor-etcd")["PolicyNames"]
        ]
        size = sum(len(json.dumps(policy, separators=(",", ":"))) for policy in policies)
        self.assertEqual(size, IAM_LIMIT, "update etcd_policies_length in stacks/applications/node_policies.tf")


if __name__ == "__main__":
    unittest.main()
