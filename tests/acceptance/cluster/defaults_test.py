"""A cluster with the default values of `terrace new` is created, planned again and destroyed."""

import pathlib
import subprocess
import tempfile
import unittest

import world


class Defaults(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.before = world.inventory(self.moto.endpoint)
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        environment = world.environment(self.moto.endpoint)
        world.Terrace(folder.name, environment)(
            "new", "harbor", "-region", world.REGION, "-allow-ssh-cidr", "198.51.100.7"
        )
        self.directory = pathlib.Path(folder.name, "harbor")
        self.terrace = world.Terrace(self.directory, environment)

    def answer(self, *answers, expect):
        """Runs `terrace down all` with the operator's answers, and returns its output."""
        done = subprocess.run(
            [self.terrace.program, "down", "all"],
            cwd=self.directory,
            env=self.terrace.environment,
            timeout=300,
            input="".join(f"{answer}\n" for answer in answers),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.assertEqual(done.returncode, expect, done.stdout)
        return done.stdout

    def test_a_whole_life(self):
        self.terrace("up", "-auto-approve", "all")
        self.terrace("plan", "-detailed-exitcode", "all")
        s3 = world.session(self.moto.endpoint)("s3")
        bucket = f"{world.ACCOUNT}-harbor-config"
        s3.put_object(Bucket=bucket, Key="apps/a.sh", Body=b"echo\n")

        # Protected objects are listed before anything is deleted, and nothing is deleted without a further approval.
        held = (
            "harbor-mysql is protected from deletion",
            "harbor-postgres is protected from deletion",
            f"{bucket} contains 1 object that no stack created, such as apps/a.sh",
        )
        for output in (self.terrace("down", "-auto-approve", "all", expect=1), self.answer("harbor", "no", expect=1)):
            for words in (*held, "Nothing was changed", "terrace down -force all", "terrace down "):
                self.assertIn(words, " ".join(output.split()))
        self.terrace("plan", "-detailed-exitcode", "all")

        output = " ".join(self.answer("harbor", "yes", expect=0).split())
        self.assertRegex(
            output,
            r"complete!.*The last snapshot of each database stays.* --db-snapshot-identifier "
            r"harbor-mysql-final-[0-9a-f]{8}",
        )
        self.assertIn("terrace keys delete", output)
        self.terrace("keys", "delete", "-auto-approve")
        self.assertEqual(world.added(world.inventory(self.moto.endpoint), self.before), {})
        self.assertEqual(world.session(self.moto.endpoint)("rds").describe_db_instances()["DBInstances"], [])
        self.assertEqual({kind: found for kind, found in world.in_states(self.directory).items() if found}, {})

    def test_force_takes_down_what_is_protected_without_a_question(self):
        self.terrace("up", "-auto-approve", "rds")
        self.terrace("down", "-auto-approve", "-force", "all")
        self.assertEqual(world.added(world.inventory(self.moto.endpoint), self.before), {})


if __name__ == "__main__":
    unittest.main()
