"""The stack https, its alarms, and ssh_tunnel. tests/lab/https_labs.py sends real requests."""

import datetime
import json
import unittest

import cluster
import world

VALUES = 'domain = "example.com"\nalarm_emails = ["ops@example.com"]\nbuckets_force_destroy = true\n'


class HttpsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint, VALUES, (*cluster.FIVE, "route53", "alarms", "https"))
        self.addCleanup(self.cluster.close)
        self.terrace, self.client = self.cluster.terrace, world.session(self.moto.endpoint)
        self.minute = 0

    def after(self, minutes: int, **metrics: int) -> list[tuple[str, str]]:
        """Plays AWS's own metrics for the next minutes. Returns the mails of the stack's alarms."""
        cloudwatch = self.client("cloudwatch")
        sources = {}
        for alarm in cloudwatch.describe_alarms()["MetricAlarms"]:
            watched = [each["MetricStat"]["Metric"] for each in alarm.get("Metrics", []) if "MetricStat" in each]
            sources |= {each["MetricName"]: each for each in watched or [alarm]}
        for _ in range(minutes):
            self.minute += 1
            time = datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=self.minute, seconds=-30)
            for name, value in metrics.items():
                datum = {
                    "MetricName": name,
                    "Value": value,
                    "Timestamp": time,
                    "Dimensions": sources[name]["Dimensions"],
                }
                cloudwatch.put_metric_data(Namespace=sources[name]["Namespace"], MetricData=[datum])
        mails = [(each["alarm"], each["state"]) for each in self.moto.evaluate_alarms(60 * self.minute)]
        return [(name.removeprefix("harbor-https-"), state) for name, state in mails if "https" in name]

    def each_alarm_fires(self) -> None:
        calm = {"HealthyHostCount": 1, "RequestCount": 100}
        self.assertEqual(self.after(5, **calm, HTTPCode_Target_5XX_Count=5, DaysToExpiry=21), [])
        self.assertEqual(self.after(5, **calm, HTTPCode_ELB_5XX_Count=6), [("errors", "ALARM")])
        self.assertEqual(self.after(1, **calm), [("errors", "OK")])
        self.assertEqual(self.after(1, **calm, DaysToExpiry=20), [("certificate", "ALARM")])
        self.assertEqual(self.after(2, HealthyHostCount=0), [])
        self.assertEqual(self.after(1), [("workers", "ALARM")])

    def codes(self) -> list[str]:
        report = json.loads(self.terrace("status", "-json", expect=None))
        return [each["code"] for each in report["health"]["problems"] if "https" in each["code"]]

    def test_from_off_to_on_and_back(self) -> None:
        self.cluster.set("public_https", "true")
        self.assertIn("example.com has no zone yet", self.terrace("doctor", "https"))
        self.terrace("up", "-auto-approve", "worker", "route53", "alarms")
        self.assertEqual(self.codes(), ["https_missing"])
        self.assertIn("example.com has a zone", self.terrace("doctor", "https"))
        self.assertIn("no Instance Connect Endpoint", self.ssh_through_tunnel())

        self.assertIn("about $", self.terrace("up", "-auto-approve", "all"))
        self.terrace("plan", "-detailed-exitcode", "all")
        self.assertEqual(self.codes(), [])
        self.assertIn("harbor-https-errors", self.terrace("alarms", "list"))
        self.assertIn("The AWS CLI is not installed", self.ssh_through_tunnel())
        self.each_alarm_fires()

        self.cluster.set("public_https", "false")
        self.cluster.set("ssh_tunnel", "false")
        self.terrace("up", "-auto-approve", "all")
        self.assertEqual(self.client("elbv2").describe_load_balancers()["LoadBalancers"], [])
        self.assertEqual(self.client("acm").list_certificates()["CertificateSummaryList"], [])
        self.assertEqual(self.client("ec2").describe_instance_connect_endpoints()["InstanceConnectEndpoints"], [])

    def ssh_through_tunnel(self) -> str:
        self.cluster.set("ssh_tunnel", "true")
        path, self.terrace.environment["PATH"] = self.terrace.environment["PATH"], ""
        said = self.terrace("ssh", "worker", expect=1)
        self.terrace.environment["PATH"] = path
        return said


if __name__ == "__main__":
    unittest.main()
