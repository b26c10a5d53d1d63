"""A project is built from source by the real buildx, and runs with its own files and a secret variable."""

import json
import pathlib

import lab
import source_shop
import starter_shop
from shop_labs import ShopCase

SECRET = "pa$$ 'w' {{.Node.ID}} \\n ü"


class FromSource(ShopCase):
    def deploy_as_ci(self, expect: int = 0) -> str:
        socket = self.swarm.folder_of("etcd-1") / "disk/run/docker.sock"
        docker = f"DOCKER_HOST=unix://{socket}", f"DOCKER_CONFIG={self.settings}"
        deploy = "terrace", "apps", "deploy", "-cluster=lab", str(self.project)
        return starter_shop.as_ci(self.swarm, *docker, *deploy, expect=expect)

    def test_a_project_deploys_as_it_is(self) -> None:
        self.begin("-size=1", "-workers=2", "-https", "-applications")
        self.set_value("applications", json.dumps({"shop": {"github": starter_shop.SUBJECT}}))
        self.terrace("up", "-auto-approve", "applications")
        self.project = pathlib.Path(self.swarm.folder.name, "repository")
        self.settings = pathlib.Path(self.swarm.folder.name, "docker")
        self.settings.mkdir()
        (self.settings / "cli-plugins").symlink_to(source_shop.DOCKER_SETTINGS / "cli-plugins")
        source_shop.write(self.project)
        compose = json.loads((self.project / "compose.yaml").read_text())
        compose["services"]["web"]["environment"] = {"TOKEN": "secret://token"}
        (self.project / "compose.yaml").write_text(json.dumps(compose))
        self.swarm.run("exec", "sh", "-c", 'printf "%s\\n" "$VALUE" | terrace apps secret set shop token', VALUE=SECRET)

        self.deploy_as_ci()
        self.until_version(1)
        self.assertEqual(self.in_task('printf %s "$TOKEN"'), SECRET)
        self.assertEqual(self.in_task("cat /built"), "mint 5\n")
        self.assertEqual(
            self.in_task("cd /etc/shop; find . -type f | sort; cat empty sub/*"), "./empty\n./sub/greeting\nhello"
        )
        writes = "for each in new sub/new sub/greeting; do touch /etc/shop/$each 2>/dev/null || echo fails; done"
        self.assertEqual(self.in_task(writes), "fails\n" * 3)

        source_shop.write_source(self.project, 2)
        (self.project / "conf/sub/greeting").write_text("changed")
        self.counted("a change of the source", self.deploy_as_ci)
        self.until_version(2)

        # A CI job starts without a cache.
        before, version = self.settled_containers(2), self.app("shop")["version"]
        self.swarm.run(
            "exec", "-node=etcd-1", "docker", "builder", "prune", "--all", "--force", DOCKER_CONFIG=str(self.settings)
        )
        self.deploy_as_ci()
        with (self.project / "Dockerfile").open("a") as dockerfile:
            dockerfile.write("RUN echo the compiler says no && false\n")
        self.assertIn("the compiler says no\n", self.deploy_as_ci(expect=1))
        self.assertEqual((self.containers(), self.app("shop")["version"]), (before, version))

        self.terrace("apps", "rollback", "shop")
        self.until_version(1)
        self.assertEqual(self.in_task("cat /etc/shop/sub/greeting"), "hello")
        self.assertFalse((self.settings / "config.json").exists())


if __name__ == "__main__":
    lab.main()
