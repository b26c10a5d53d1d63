"""The stack alarms with real agents. ./terrace-dev lab-test runs these cases."""

import lab
from data_labs import PLAIN, DataCase
from polling import until


class Alarming(DataCase):
    def mails(self, ahead_seconds: int = 0) -> set[tuple[str, str]]:
        return {(each["alarm"], each["state"]) for each in self.swarm.control(f"/evaluate-alarms?{ahead_seconds}")}

    def test_a_failed_deploy_and_a_cluster_without_nodes(self) -> None:
        self.begin_with_image("-workers=1")
        self.set_value("alarm_emails", '["ops@example.com"]')
        self.terrace("up", "-auto-approve", "-only", "alarms")
        self.assertEqual(self.mails(3600), {("lab-quorum", "ALARM"), ("lab-degraded", "ALARM")})
        until("the leader has sent a sample", lambda: ("lab-quorum", "OK") in self.mails(), 240)
        self.assertNotIn("ALARM", self.terrace("alarms", "list"))

        job = PLAIN | {"image": "box:1", "command": ["sh", "-c", "exit 1"]}
        web = job | {"depends_on": {"migrate": {"condition": "service_completed_successfully"}}}
        self.deploy("shop", {"web": web, "migrate": job}, expect=1)
        until("the deploy is reported", lambda: ("lab-failures", "ALARM") in self.mails(), 120)
        until("it is reported once", lambda: ("lab-failures", "OK") in self.mails(), 150)

        self.swarm.run("kill", "etcd-1", "worker-1")
        self.assertEqual(self.mails(300), {("lab-quorum", "ALARM")})
        self.assertEqual(self.mails(600), {("lab-degraded", "ALARM")})


if __name__ == "__main__":
    lab.main()
