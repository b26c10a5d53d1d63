"""Services that share a volume have one copy of it, on real Docker Engines. ./terrace-dev lab-test runs these cases."""

import pathlib
import re
import tempfile

import advice
import lab
import lab_disks
import uploads_site
from backup_labs import OVERWRITE, BackupCase
from data_labs import with_deploy
from polling import until


class SharingVolumes(BackupCase):
    def test_a_site_keeps_its_uploads_without_a_constraint(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        self.begin("-size=1", "-workers=2", "-backups", f"-preload={uploads_site.save_image(self.folder)}")
        self.compose = uploads_site.compose(is_public=False)
        self.services = self.compose["services"]
        for part in (
            self.an_import_reaches_the_reader,
            self.replicas_share_their_volume,
            self.replicas_have_copies_that_a_restore_keeps_apart,
            self.a_restore_takes_one_volume_and_its_secret,
            self.a_copy_for_staging_has_its_own_volumes,
            self.a_renamed_volume_starts_empty_only_on_request,
            self.joined_groups_move_together,
            self.a_roll_takes_all_volumes_along,
            self.a_removed_volume_waits_for_its_restore,
            self.a_lost_disk_loses_nothing_that_was_backed_up,
            self.a_deleted_volume_is_migrated_again,
        ):
            part()
            print(f"{part.__name__}: passed", flush=True)

    def deploy_site(self, expect: int = 0) -> str:
        return self.terrace("apps", "deploy", self.write_app("shop", self.compose), expect=expect)

    def follow(self, said: str) -> None:
        self.terrace(*re.findall(r'"terrace (apps volumes [^"]+)"', " ".join(said.split()))[-1].split())

    def upload(self, number: int) -> None:
        self.terrace("apps", "run", "shop", "upload", "--", "sh", "-c", f"echo {number} | /www/cgi-bin/add")

    def listings(self, service: str, script: str = "list") -> list[list[str]]:
        """Returns what each replica sees."""
        tasks = until(f"{service} runs", lambda: self.containers(service)).items()
        ask = "wget", "-qO-", f"http://127.0.0.1:8080/cgi-bin/{script}"
        return sorted(self.swarm.docker(worker, "exec", each, *ask).split() for worker, ids in tasks for each in ids)

    def assert_serves(self, *numbers: str, app: str = "shop") -> None:
        seen = self.listings(f"{app}_files"), self.listings(f"{app}_upload"), self.listings(f"{app}_db", "sql")
        self.assertEqual(seen, ([list(numbers)],) * 3)

    def an_import_reaches_the_reader(self) -> None:
        self.deploy_site()
        self.upload(1)
        self.assert_serves("1")
        self.assertEqual(self.volumes()["shop_uploads"]["services"], ["files", "upload"])

    def replicas_share_their_volume(self) -> None:
        self.terrace("apps", "scale", "shop", "files=2")
        self.assertEqual(self.listings("shop_files"), [["1"], ["1"]])

    def replicas_have_copies_that_a_restore_keeps_apart(self) -> None:
        unlabelled = self.services["files"]
        self.services["files"] = with_deploy(unlabelled, labels={"terrace.colocate": "false"})
        self.deploy_site()
        self.services["files"] = unlabelled
        self.assertIn("separate copy", " ".join(self.deploy_site().split()), "it keeps the copies that it has")
        self.terrace("apps", "backup", "shop")
        self.upload(2)
        self.terrace(*OVERWRITE, "shop")
        self.assertEqual((self.listings("shop_files"), self.listings("shop_upload")), ([[], ["1"]], [["1"]]))
        self.services["files"] = with_deploy(self.services["files"], labels={"terrace.colocate": "true"})
        self.deploy_site()
        self.assertEqual(self.listings("shop_files"), [["1"], ["1"]])
        self.terrace("apps", "scale", "shop", "files=file")
        (unused,) = (each for each in self.as_json("apps", "volumes")["volumes"] if each["state"] == "unused")
        delete = "apps", "volumes", "delete", "-auto-approve", "-allow-data-loss"
        for wrong in [], ["-node="], ["-node=i-none"]:
            self.terrace(*delete, *wrong, "shop_uploads", expect=1)
        self.terrace(*delete, f"-node={unused['instance']}", "shop_uploads")
        self.assert_serves("1")

    def a_restore_takes_one_volume_and_its_secret(self) -> None:
        """The service starts only with the password that its volume has."""
        script = "cd /db; [ -e word ] || cp /run/secrets/word .; cmp word /run/secrets/word && exec httpd -f"
        db = {"image": "shop:1", "command": ["sh", "-c", script], "volumes": ["db:/db", "other:/other"]}
        db |= {"secrets": ["word"], "stop_signal": "SIGKILL", "expose": [80], "deploy": {"endpoint_mode": "dnsrr"}}
        compose = {"services": {"db": db}, "volumes": {"db": {}, "other": {}}, "secrets": {"word": {"external": True}}}

        def in_task(script: str) -> str:
            ((worker, ids),) = self.containers("safe_db").items()
            return self.swarm.docker(worker, "exec", ids[0], "sh", "-c", script)

        self.swarm.run("exec", "sh", "-c", "printf old | terrace apps secret set safe word")
        self.terrace("apps", "deploy", self.write_app("safe", compose))
        self.terrace("apps", "backup", "safe")
        in_task("printf new | tee /db/word /other/word")
        self.swarm.run("exec", "sh", "-c", "printf new | terrace apps secret set safe word")
        self.assertIn("-secrets", self.terrace("apps", "restore", "safe", expect=1))
        said = self.terrace("apps", "restore", "-auto-approve", "-secrets=word", "-volume=safe_db", "safe")
        self.assertEqual(in_task("cat /db/word /other/word"), "oldnew")
        undo = re.findall(r'"terrace (apps restore [^"]+)"', " ".join(said.split()))[-1]
        self.terrace(*undo.split(), "-auto-approve")
        self.assertEqual(in_task("cat /db/word /run/secrets/word"), "newnew")
        self.terrace("apps", "remove", "-auto-approve", "safe")
        for name in "safe_db", "safe_other":
            self.terrace("apps", "volumes", "delete", "-auto-approve", "-allow-data-loss", name)

    def a_copy_for_staging_has_its_own_volumes(self) -> None:
        self.terrace("apps", "backup", "shop")
        self.terrace("apps", "restore", "-auto-approve", "-into=copy", "shop")
        self.upload(3)
        self.assert_serves("1", app="copy")
        self.terrace("apps", "remove", "-auto-approve", "copy")
        for name in uploads_site.VOLUMES:
            self.terrace("apps", "volumes", "delete", "-auto-approve", "-allow-data-loss", f"copy_{name}")

    def a_renamed_volume_starts_empty_only_on_request(self) -> None:
        before, version = self.containers("shop_db"), self.app("shop")["version"]
        self.compose["volumes"]["db"] = {"name": "rows"}
        said = self.deploy_site(expect=1)
        self.assertEqual(self.containers("shop_db"), before)
        self.assertEqual(self.app("shop")["failed"]["missing_volumes"], ["rows"])
        self.follow(said)
        self.assertEqual(self.listings("shop_db", "sql"), [[]])
        self.terrace("apps", "deploy", "-name=twin", self.write_app("shop", self.compose), expect=1)
        self.assertFalse(self.containers("twin_db"))
        self.compose["volumes"]["db"] = {}
        self.terrace("apps", "rollback", "shop", version)
        self.assert_serves("1", "3")

    def joined_groups_move_together(self) -> None:
        self.services["upload"]["volumes"].append("db:/data:ro")
        self.follow(self.deploy_site(expect=1))
        self.deploy_site()
        self.assertEqual(self.listings("shop_upload", "sql"), [["1", "3"]])

    def a_roll_takes_all_volumes_along(self) -> None:
        old = {each["id"] for each in self.swarm.nodes("worker").values()}
        self.terrace("roll", "-auto-approve", "-all", "worker")
        self.assert_serves("1", "3")
        until("no copy is listed on an old node", lambda: not any(i in self.terrace("apps", "volumes") for i in old))
        states = {name: each["state"] for name, each in self.volumes().items()}
        self.assertEqual(states, {"shop_uploads": "in-use", "shop_db": "in-use", "rows": "unused"})

    def a_removed_volume_waits_for_its_restore(self) -> None:
        self.terrace("apps", "backup", "shop")
        (home,) = self.containers("shop_upload")
        self.terrace("apps", "remove", "-auto-approve", "shop")
        until("its containers are gone", lambda: not self.swarm.docker(home, "ps", "-aqf", "name=shop_[^r]"))
        self.swarm.docker(home, "container", "prune", "--force")
        self.swarm.docker(home, "volume", "rm", "shop_uploads")
        until("the ledger knows", lambda: self.volumes()["shop_uploads"]["lost"])
        self.assertIn("terrace apps restore shop", " ".join(self.deploy_site(expect=1).split()))
        self.terrace("apps", "restore", "-auto-approve", "shop")
        self.assert_serves("1", "3")

    def a_lost_disk_loses_nothing_that_was_backed_up(self) -> None:
        (home,) = self.containers("shop_upload")
        lab_disks.lose(self.swarm, home)
        advice.in_lab(self.swarm).fixes("app_volume_lost", "terrace apps restore shop")
        self.assert_serves("1", "3")

    def a_deleted_volume_is_migrated_again(self) -> None:
        fill = {"image": "shop:1", "command": ["sh", "-c", "echo >/www/uploads/7"], "volumes": ["uploads:/www/uploads"]}
        files = self.services["files"] | {"depends_on": {"fill": {"condition": "service_completed_successfully"}}}
        services = {"fill": fill | {"deploy": {"endpoint_mode": "dnsrr"}}, "files": files}
        for _ in range(2):
            self.terrace("apps", "deploy", self.write_app("anew", {"services": services, "volumes": {"uploads": {}}}))
            self.assertEqual(self.listings("anew_files"), [["7"]])
            self.terrace("apps", "remove", "-auto-approve", "anew")
            self.terrace("apps", "volumes", "delete", "-auto-approve", "-allow-data-loss", "anew_uploads")


if __name__ == "__main__":
    lab.main()
