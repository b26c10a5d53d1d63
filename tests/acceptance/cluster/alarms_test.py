"""The stack alarms and `terrace alarms`. The test sends the metrics; tests/lab/alarm_labs.py has real agents."""

import datetime
import json
import unittest

import advice
import cluster
import world

HEALTHY = {"Quorum": 1, "DiskPercent": 85, "CertificatesDue": 0, "BackupAgeMinutes": 150, "Failures": 0, "Degraded": 0}
HEALTHY["FailedUpdates"] = 0
# By alarm: the first value that is too much, and for how many minutes.
FAULTS = {
    "quorum": ("Quorum", 0, 5),
    "disk": ("DiskPercent", 90, 10),
    "certificates": ("CertificatesDue", 1, 1),
    "backup": ("BackupAgeMinutes", 151, 1),
    "updates": ("FailedUpdates", 1, 1),
    "failures": ("Failures", 1, 1),
    "degraded": ("Degraded", 1, 10),
}


class AlarmsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint, stacks=(*cluster.FIVE, "alarms"))
        self.addCleanup(self.cluster.close)
        self.terrace = self.cluster.terrace
        self.cloudwatch = world.session(self.moto.endpoint)("cloudwatch")
        self.minute = 0

    def create_alarms(self) -> None:
        self.cluster.set("alarm_emails", '["Ops@example.com"]')
        self.terrace("up", "-auto-approve", "alarms")

    def after(self, minutes: int, metrics: dict[str, int]) -> list[tuple[str, str]]:
        """Sends a sample for each of the next minutes. Returns the mails."""
        for _ in range(minutes):
            self.minute += 1
            # The middle of its period leaves the requests 30 seconds.
            time = datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=self.minute, seconds=-30)
            common = {"Timestamp": time, "Dimensions": [{"Name": "Cluster", "Value": "harbor"}]}
            data = [{"MetricName": name, "Value": value, **common} for name, value in metrics.items()]
            if data:
                self.cloudwatch.put_metric_data(Namespace="Terrace", MetricData=data)
        mails = self.moto.evaluate_alarms(60 * self.minute)
        return sorted((each["alarm"].removeprefix("harbor-"), each["state"]) for each in mails)

    def test_each_alarm_fires_at_its_limit_and_ends(self) -> None:
        self.create_alarms()
        self.assertEqual(self.after(10, HEALTHY), [])
        for name, (metric, value, minutes) in FAULTS.items():
            with self.subTest(name):
                self.assertEqual(self.after(minutes - 1, HEALTHY | {metric: value}), [])
                self.assertEqual(self.after(1, HEALTHY | {metric: value}), [(name, "ALARM")])
                self.assertEqual(self.after(1, HEALTHY), [(name, "OK")])
        self.assertEqual(self.after(1, HEALTHY | {"BackupAgeMinutes": 151}), [("backup", "ALARM")])
        self.assertEqual(self.after(4, {}), [])
        self.assertEqual(self.after(1, {}), [("quorum", "ALARM")])
        self.assertEqual(self.after(5, {}), [("degraded", "ALARM")])

    def test_the_commands_and_the_verdict(self) -> None:
        def problems() -> set[str]:
            return {each["code"] for each in json.loads(self.terrace("status", "-json"))["health"]["problems"]}

        self.terrace("up", "-auto-approve", "-no-wait", "etcd", "alarms")
        self.assertEqual(self.cloudwatch.describe_alarms()["MetricAlarms"], [])
        self.assertIn("Set alarm_emails", self.terrace("alarms", "test", expect=1))
        self.cluster.set("alarm_emails", '["Ops@example.com"]')
        self.moto.set_unconfirmed("Ops@example.com")
        advice.in_directory(self.terrace).fixes("alarms_missing", "terrace up alarms")
        self.assertIn("alarm_unconfirmed", problems())
        self.assertIn("Emails go to nobody.\nNot confirmed: Ops@example.com.", self.terrace("alarms", "list"))
        self.assertIn("Nobody would receive the email", self.terrace("alarms", "test", expect=1))

        self.moto.set_unconfirmed()
        self.assertEqual({each for each in problems() if each.startswith("alarm")}, set())
        self.assertEqual(self.after(1, HEALTHY), [])
        self.assertIn("Triggered harbor-quorum", self.terrace("alarms", "test"))
        self.assertIn("already firing", self.terrace("alarms", "test", expect=1))
        listed = json.loads(self.terrace("alarms", "list", "-json"))["alarms"]
        self.assertEqual([each["name"] for each in listed if each["state"] == "ALARM"], ["harbor-quorum"])
        self.assertEqual(self.after(1, HEALTHY), [("quorum", "ALARM"), ("quorum", "OK")])

        self.cluster.set("alarm_emails", "[]")
        self.terrace("up", "-auto-approve", "alarms")
        self.assertEqual(self.cloudwatch.describe_alarms()["MetricAlarms"], [])


if __name__ == "__main__":
    unittest.main()
