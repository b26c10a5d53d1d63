"""The starter application apps/shop on real Docker Engines, PostgreSQL and a registry. lab-test runs this case."""

import json
import sys

import lab
import starter_shop
import world
from https_labs import CLIENT, HttpsCase
from polling import until
from public_shop import HOST

TOKEN_SECONDS = 120  # stands for ECR's 12 hours
PUT = """
import json, sys, boto3, botocore.exceptions
keys = json.loads(sys.argv[1])
s3 = boto3.client("s3", aws_access_key_id=keys["AccessKeyId"], aws_secret_access_key=keys["SecretAccessKey"],
                  aws_session_token=keys["Token"])
for bucket in sys.argv[2:]:
    try:
        print(s3.put_object(Bucket=bucket, Key="a")["ResponseMetadata"]["HTTPStatusCode"])
    except botocore.exceptions.ClientError as error:
        print(error.response["Error"]["Code"])
"""


class ShopCase(HttpsCase):
    def containers(self) -> dict[str, str]:
        """Returns the node of each of the application's running containers."""
        listed = {each: self.swarm.docker(each, "ps", "-q", "-f", "name=shop_") for each in self.swarm.nodes("worker")}
        return {container: node for node, text in listed.items() for container in text.split()}

    def settled_containers(self, count: int) -> dict[str, str]:
        """Returns containers() once no task is about to move. A deploy can leave both replicas of web on one node."""

        def is_settled() -> bool:
            web = self.swarm.docker(self.swarm.leader(), "service", "inspect", "shop_web")
            (service,) = json.loads(web)
            if "terrace.moving" in service["Spec"]["Labels"] or "updating" in service.get("UpdateStatus", {}).values():
                return False
            listed = [self.swarm.docker(each, "ps", "-qf", "name=shop_web") for each in self.swarm.nodes("worker")]
            return [len(each.split()) for each in listed] == [1, 1] and len(self.containers()) == count

        until("no task is about to move", is_settled, 180)
        return self.containers()

    def in_task(self, script: str) -> str:
        container, node = min(self.containers().items())
        return self.swarm.docker(node, "exec", container, "sh", "-c", script)


class Shop(ShopCase):
    def ci(self, verb: str, *words: str, expect: int = 0) -> str:
        return starter_shop.as_ci(self.swarm, "terrace", "apps", verb, "-cluster=lab", *words, expect=expect)

    def deploy_tag(self, tag: str, expect: int = 0) -> str:
        folder = str(self.cluster / "apps/shop")
        return self.ci("deploy", "-set", f"TAG={tag}", "-set", "DOMAIN=lab.localhost", folder, expect=expect)

    def order(self) -> str:
        words = self.get(f"https://{HOST}/cgi-bin/order", "-d", "").split()
        return words[1] if words[2:] == ["200"] else ""

    def logins(self) -> set[str]:
        label = '--format={{index .Spec.Labels "terrace.login"}}'
        return set(
            self.swarm.docker(self.swarm.leader(), "service", "inspect", label, "shop_web", "shop_worker").split()
        )

    def test_the_starter_from_its_two_files(self) -> None:
        self.begin("-size=1", "-workers=2", "-https", "-applications")
        for name, value in starter_shop.VALUES.items():
            self.set_value(name, value)
        self.terrace("up", "-auto-approve", *starter_shop.STACKS)
        self.swarm.control(f"/expire-registry-tokens?{TOKEN_SECONDS}")
        starter_shop.push(self.swarm, "1")
        self.assertIn(f"https://{HOST}/", self.deploy_tag("1"))
        until("the shop takes an order", self.order, 60)
        self.assertRegex(self.ci("run", "shop", "report"), r"\d+ orders")
        for part in (
            self.ci_is_refused_the_rest,
            self.a_failed_migration_changes_nothing,
            self.a_rotation_loses_no_request,
            self.renewal_restarts_nothing,
            self.new_workers_have_the_image_the_files_and_the_logs,
            self.a_task_has_its_role_without_managers,
        ):
            with self.subTest(part.__name__):
                part()
                print(f"{part.__name__}: passed", flush=True)

    def ci_is_refused_the_rest(self) -> None:
        folder = self.cluster / self.write_app("bad", {"services": {"web": {"image": "a", "volumes": ["/:/host"]}}})
        self.assertIn("can't use the bind mount /", self.ci("deploy", "-name=shop", str(folder), expect=1))
        self.assertIn("is only for the application shop", self.ci("deploy", "-name=other", str(folder), expect=1))
        name = "/lab/apps/secrets/shop/database_url"
        read = [sys.executable, "-m", "awscli", "ssm", "get-parameter", f"--name={name}"]
        self.assertIn("AccessDenied", starter_shop.as_ci(self.swarm, *read, expect=None))

    def a_failed_migration_changes_nothing(self) -> None:
        before = self.settled_containers(3)
        starter_shop.push(self.swarm, "2", "echo no such column; exit 3")
        self.assertIn("no such column", self.deploy_tag("2", expect=1))
        self.assertEqual(self.containers(), before)
        self.assertTrue(self.order())

    def a_rotation_loses_no_request(self) -> None:
        for replicas in (1, 2):
            self.ci("scale", "shop", f"web={replicas}")
            before = self.in_task("cat /run/secrets/database_url")
            self.swarm.start_asking("client", sys.executable, str(CLIENT), HOST, "/cgi-bin/order", "order")
            self.terrace("apps", "secret", "rotate", "shop", "database_url")
            answered, lost = self.swarm.answers()
            print(f"{replicas}: a rotation: {answered} requests, {len(lost)} lost", flush=True)
            self.assertEqual(lost[:10], [])
            self.assertGreater(answered, 0)
            self.assertIn("password authentication failed", self.in_task(f"psql -c '' '{before}' 2>&1 || true"))

    def renewal_restarts_nothing(self) -> None:
        before, runs = self.settled_containers(3), self.app("shop")["runs"]
        passwords, logins = set(self.swarm.control("/registry-passwords")), self.logins()
        until(
            "the tokens of the deploy have expired",
            lambda: passwords.isdisjoint(self.swarm.control("/registry-passwords")),
            2 * TOKEN_SECONDS,
        )
        self.assertTrue(logins.isdisjoint(self.logins()))
        self.assertEqual(self.containers(), before)
        self.assertEqual((self.app("shop")["state"], self.app("shop")["runs"]), ("running", runs))

    def new_workers_have_the_image_the_files_and_the_logs(self) -> None:
        number = self.order()
        line = f"shipped order {number}\n"
        until("the order is shipped", lambda: line in self.ci("logs", "shop", "worker"), 60)
        before = self.containers()
        self.terrace("roll", "-auto-approve", "-all", "worker")
        until("the shop runs again", lambda: self.app("shop")["state"] == "running" and self.order(), 120)
        self.assertTrue(before.keys().isdisjoint(self.containers()))
        self.assertIn("UTC", self.in_task(f"cat /uploads/receipt-{number}"))
        self.assertIn(line, self.ci("logs", "shop", "worker"))

    def a_task_has_its_role_without_managers(self) -> None:
        self.swarm.run("kill", "-stay", self.swarm.leader())
        keys = self.in_task("wget -qO- $AWS_CONTAINER_CREDENTIALS_FULL_URI")
        self.assertTrue(json.loads(keys)["RoleArn"].endswith("role/lab-app-shop"))
        buckets = [f"{world.ACCOUNT}-lab-{name}" for name in ("app-shop", "app-blog", "cloudinit")]
        results = self.swarm.run("exec", sys.executable, "-c", PUT, keys, *buckets)
        self.assertEqual(results.split(), ["200", "AccessDenied", "AccessDenied"])
        self.assertIn("403", self.in_task("wget -qO- ${AWS_CONTAINER_CREDENTIALS_FULL_URI%?}x 2>&1 || true"))


if __name__ == "__main__":
    lab.main()
