"""A lab's nodes form a swarm of real Docker Engines. An application keeps responding while the swarm's leader loses
power. The other cases are in tests/lab/swarms.py, which ./terrace-dev lab-test runs."""

import pathlib
import tempfile

import lab
import swarm


class Containers(lab.LabCase):
    def test_an_application_answers_while_the_leader_is_away(self):
        with tempfile.TemporaryDirectory(prefix="lab-") as folder:
            image = swarm.save_image(
                pathlib.Path(folder, "web.tar"), "web:1", ["httpd"], {"etc/answer": b"version 1\n"}
            )
            one = swarm.Swarm("-size=3", "-workers=1", f"-preload={image}")
        self.addCleanup(one.close)
        # `lab up` has already waited for this.
        states = one.containers()
        self.assertEqual(
            sorted((each["manager"], each["node"] != "") for each in states.values()),
            [(False, True)] + [(True, True)] * 3,
        )
        for node in states:
            self.assertEqual(one.docker(node, "images", "--format={{.Repository}}:{{.Tag}}"), "web:1\n")
        before = one.identity()
        one.deploy("web", 1)
        one.ask()
        one.run("kill", one.leader())
        one.until_joined(3)
        answered, failed = one.answers()
        self.assertGreater(answered, 10)
        self.assertEqual(failed, [])
        self.assertEqual(one.identity(), before, "the same swarm, and nobody went on alone")
        self.no_token_shows(one)
        self.a_bad_version_rolls_back(one)

    def a_bad_version_rolls_back(self, one):
        output = one.run("exec", "terrace", "apps", "deploy", one.application("web", "missing"), expect=1)
        self.assertIn("No such image: web:missing", output)
        self.assertIn("web is back at version", output)
        one.until_answers(1)

    def no_token_shows(self, one):
        """Checks that the workers' join token is in no log."""
        token = one.docker(one.leader(), "swarm", "join-token", "-q", "worker").strip()
        for path in one.directory.glob("nodes/*/*log"):
            self.assertNotIn(token, path.read_text(errors="replace"), path)


if __name__ == "__main__":
    lab.main()
