"""The steps for a lost region in docs/operate/operations.md, with the guide's application, built from source."""

import pathlib
import tempfile

import guide
import lab
import notes_app
import source_shop
from backup_labs import BUCKET, PASSPHRASE, BackupCase


class BuiltAgain(BackupCase):
    def begin_with_database(self) -> None:
        self.begin("-size=1", "-workers=1", "-https", "-applications", "-backups")
        self.set_value("rds_engines", notes_app.VALUES["rds_engines"])
        self.set_value("applications", "{ shop = { database = true } }")
        self.terrace("up", "-auto-approve", *notes_app.STACKS)

    def deploy_from_source(self) -> None:
        socket = self.swarm.folder_of("etcd-1") / "disk/run/docker.sock"
        docker = {"DOCKER_HOST": f"unix://{socket}", "DOCKER_CONFIG": str(self.kept / "docker")}
        self.swarm.run("exec", "terrace", "apps", "deploy", str(self.kept / "shop"), **docker)

    def in_web(self, script: str) -> str:
        ((worker, ids),) = self.containers("shop_web").items()
        return self.swarm.docker(worker, "exec", ids[0], "sh", "-ec", script)

    def test_a_second_lab_builds_it_and_restores_all_data(self) -> None:
        self.kept = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        guide.write_project(self.kept / "shop")
        compose = self.kept / "shop/compose.yaml"
        compose.write_text(compose.read_text().replace(guide.DOMAIN, "lab.localhost"))
        (self.kept / "docker").mkdir()
        (self.kept / "docker/cli-plugins").symlink_to(source_shop.DOCKER_SETTINGS / "cli-plugins")

        self.begin_with_database()
        self.swarm.run("exec", "env", PASSPHRASE, "terrace", "certs", "create")
        self.deploy_from_source()
        self.in_web("""psql "$DATABASE_URL" -c "CREATE TABLE products AS SELECT 'a row'"; echo a file >/uploads/logo""")
        backup = self.as_json("apps", "backup", "shop")["backup"]
        self.aws("s3", "sync", f"s3://{BUCKET}", str(self.kept / "bucket"))
        (self.cluster / "certs").rename(self.kept / "certs")
        self.swarm.close()

        self.begin_with_database()
        self.aws("s3", "mb", "s3://old-backups")
        self.aws("s3", "sync", str(self.kept / "bucket"), "s3://old-backups")
        old = "-from=old-backups", f"-certs={self.kept}/certs"
        restore = "exec", "env", PASSPHRASE, "terrace", "apps", "restore", "-auto-approve", *old
        self.assertIn("terrace apps deploy", " ".join(self.swarm.run(*restore, "shop", expect=1).split()))
        self.assertEqual(self.as_json("apps")["applications"], [])
        self.deploy_from_source()
        self.swarm.run(*restore, "-secrets", "shop", backup)
        self.assertEqual(self.in_web("/www/cgi-bin/page").splitlines()[-2:], ["a row", "a file"])
        self.terrace("apps", "backup", "shop")


if __name__ == "__main__":
    lab.main()
