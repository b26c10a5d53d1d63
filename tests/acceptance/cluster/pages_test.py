"""`plan -html` and `status -html` write one self-contained file, which escapes users' text and hides secrets."""

import base64
import hashlib
import html.parser
import pathlib
import re
import signal
import tempfile
import unittest
import urllib.error
import urllib.request

import cluster
import geometry
import world
from polling import until

EVIL = "</pre><script>alert(1)</script><img src=x onerror=alert(1)> \u202e"


class Page(html.parser.HTMLParser):
    """A parsed page: its elements with their attributes, and its texts."""

    def __init__(self, path):
        super().__init__()
        self.elements, self.text, self.inside = [], {}, []
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attributes):
        self.elements.append((tag, dict(attributes)))
        if tag not in ("meta", "input", "rect", "path"):
            self.inside.append(tag)

    def handle_startendtag(self, tag, attributes):
        self.elements.append((tag, dict(attributes)))

    def handle_endtag(self, tag):
        while self.inside and self.inside.pop() != tag:
            pass

    def handle_data(self, data):
        last = self.inside[-1] if self.inside else ""
        self.text[last] = self.text.get(last, "") + data

    def all(self, tag):
        return [attributes for name, attributes in self.elements if name == tag]


class PagesTest(unittest.TestCase):
    def check(self, page):
        """Checks that the page loads nothing, and allows only its own script and style."""
        self.assertEqual([each for each in page.elements if {"src", "onerror", "onclick", "style"} & set(each[1])], [])
        self.assertTrue(all(each["href"].startswith("#") for each in page.all("a")))
        policy = next(
            each["content"] for each in page.all("meta") if each.get("http-equiv") == "Content-Security-Policy"
        )
        for tag in ("script", "style"):
            self.assertEqual(len(page.all(tag)), 1)
            digest = base64.b64encode(hashlib.sha256(page.text[tag].encode()).digest()).decode()
            self.assertIn(f"{tag}-src 'sha256-{digest}'", policy)
        targets = {each["id"] for _, each in page.elements if "id" in each}
        self.assertTrue({each["href"][1:] for each in page.all("a")} <= targets)

    def test_a_plan_of_one_directory(self):
        with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
            path = pathlib.Path(folder, "plan.html")
            terrace = world.Terrace(folder, world.environment("http://127.0.0.1:9"))
            main = pathlib.Path(folder, "main.tf")
            main.write_text(
                'variable "p" {\n  sensitive = true\n  default   = "hunter2"\n}\nvariable "t" {}\n'
                'resource "terraform_data" "a" {\n  input = [var.p, var.t]\n}\n'
                'resource "terraform_data" "b" {\n  input = var.t\n}\n'
                'output "p" {\n  value     = var.p\n  sensitive = true\n}\n',
                encoding="utf-8",
            )
            self.assertIn("Wrote plan.html", terrace("plan", f"-var=t={EVIL}", "-html=plan.html"))
            page = Page(path)
            self.check(page)
            self.assertNotIn("hunter2", path.read_text())
            self.assertNotIn("\u202e", path.read_text())
            self.assertIn("<script>alert(1)</script>", page.text["span"] + page.text["pre"])
            self.assertEqual([each["data-kind"] for each in page.all("details")], ["create", "create", "output"])
            self.assertIn("2 to add, 0 to change, 0 to destroy", page.text["strong"])
            terrace("apply", "-auto-approve", "-var=t=x")
            main.write_text(main.read_text().replace('"b"', '"c"'))
            terrace("plan", "-var=t=y", "-replace=terraform_data.a", "-html=plan.html")
            self.assertEqual(
                {each["data-kind"] for each in Page(path).all("details")}, {"replace", "create", "destroy"}
            )
            page = Page(path)
            self.check(page)
            self.assertEqual(page.text["a"].count("terraform_data."), 2)
            self.assertEqual([each["data-kind"] for each in page.all("details")][:2], ["replace", "destroy"])
            main.write_text(main.read_text().replace('"c"', '"_first"'))
            terrace("plan", "-var=t=x", "-html=plan.html")
            self.assertEqual([each["data-kind"] for each in Page(path).all("details")], ["destroy", "create"])
            self.assertIn('class="destroy kind">1 to destroy<', path.read_text())
            main.write_text('resource "terraform_data" "a" {\n  input = var.none\n}\n')
            terrace("plan", "-html=plan.html", expect=1)
            self.assertIn("Reference to undeclared input variable", path.read_text())
            self.assertIn("Not a cluster directory", terrace("dashboard", expect=1, timeout=60))
            self.assertIn("Cannot write the page", terrace("plan", "-html=none/plan.html", expect=1))

    def test_a_cluster(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = cluster.Cluster(moto.endpoint, stacks=("s3", "vpc"))
        self.addCleanup(made.close)
        made.terrace("plan", "all", "-html=plan.html")
        page = Page(made.directory / "plan.html")
        self.check(page)
        self.assertEqual(len(page.all("a")), 2)
        self.assertEqual({each["data-stack"] for each in page.all("details")}, {"s3", "vpc"})
        self.assertTrue(re.search(r"vpc: \d+ to add", " ".join(page.text["title"].split())), page.text["title"])
        made.terrace("up", "-auto-approve", "-only", "vpc")
        made.terrace("status", "-html=status.html")
        page = Page(made.directory / "status.html")
        self.check(page)
        self.assertIn("up to date", page.text["text"])
        self.assertEqual(page.text["summary"].strip(), "1 stack not created")

    def test_a_new_cluster_has_its_whole_cost_and_no_arrow_behind_a_box(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = cluster.Cluster(moto.endpoint, cluster.EVERYTHING + cluster.HTTPS, stacks=cluster.ALL)
        self.addCleanup(made.close)
        cost = re.search(r"These stacks cost about (\$\d+)", made.terrace("plan", "all", "-html=plan.html"))[1]
        text = (made.directory / "plan.html").read_text()
        page = geometry.Picture.of_page(text)
        self.assertEqual(page.crossings(), [])
        stacks = geometry.Picture.of_graphviz(made.terrace("graph", "-stacks", "-format=svg"))
        self.assertEqual(page.ends(), stacks.ends())
        self.assertEqual(stacks.crossings(), [])
        self.assertEqual(geometry.Picture.of_graphviz(made.terrace("graph", "-format=svg")).crossings(), [])
        self.assertIn(f"This plan adds about {cost} a month.", text)

    def test_a_plan_of_a_running_cluster(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = cluster.Cluster(moto.endpoint)
        self.addCleanup(made.close)
        made.terrace("apply", "-auto-approve", "etcd")
        node = re.search(r"i-[0-9a-f]+", made.terrace("nodes", "etcd"))[0]
        path = made.directory / "plan.html"
        made.set("etcd_instance_type", '"t3.large"')
        cluster.node_file(made.directory, "etcd", "etc/<b>.conf", EVIL + "\n")
        made.terrace("plan", "etcd", "-json", "-html=plan.html")
        page = Page(path)
        self.check(page)
        self.assertRegex(page.text["p"], rf"{world.REGION}, account \d{{12}}, planned")
        self.assertIn("This plan adds about $53 a month.", page.text["strong"])  # 730 * ($0.0832 - $0.0104)
        self.assertIn(node, page.text["pre"])
        self.assertIn("/etc/<b>.conf (added)", page.text["span"])
        self.assertIn("+</pre><script>", page.text["span"])
        self.assertNotRegex(path.read_text(), "<summary>.*checksum_crc32")
        self.assertIn("  (/etc/<b>.conf (added))\n", made.terrace("up", "etcd", expect=1))
        made.set("etcd_instance_type", '"t3.nano"')
        objects = made.directory / "modules/node-group/bucket_objects.tf"
        objects.write_text(objects.read_text().replace("= var.node_config", "= sensitive(var.node_config)"))
        made.terrace("plan", "etcd", "-only", "-replace=module.nodes.aws_autoscaling_group.this", "-html=plan.html")
        self.assertRegex(path.read_text(), r"(?s)This plan deletes data.*Destroyed or replaced.*saves about \$3\.80 ")
        self.assertNotIn("alert(1)", path.read_text())  # the file's text is sensitive now
        terminated = rf"These nodes are terminated with their groups:\n  etcd +{node}"
        self.assertRegex(Page(path).text["pre"], terminated)
        self.assertNotIn("Running nodes keep", path.read_text())
        printed = made.terrace("plan", "-destroy", "all", "-html=plan.html")
        for text in (printed, Page(path).text["pre"]):
            self.assertRegex(text, terminated)
            self.assertRegex(
                text, r"(?s)This plan deletes data.*etcd's group \S+ is deleted.*the bucket \S+ is deleted"
            )
            self.assertNotIn("undo the edit", text)
        made.terrace("plan", "etcd", "-var=cluster_name=other", "-html=plan.html", expect=1)
        self.assertIn("Cannot change cluster_name", Page(path).text["pre"])

    def test_a_dashboard_refreshes_and_is_served_only_at_its_secret_address(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = cluster.Cluster(moto.endpoint, stacks=("s3", "vpc"))
        self.addCleanup(made.close)
        made.terrace("up", "-auto-approve", "-only", "s3")
        process = made.terrace.start("dashboard")
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        address = next(line.strip() for line in process.stdout if "http://" in line)
        self.assertRegex(address, r"^http://127\.0\.0\.1:\d+/[0-9a-f-]{36}/$")
        for other in (address[:-2] + "/", re.sub(r"/[^/]+/$", "/", address)):
            with self.assertRaises(urllib.error.HTTPError) as refused:
                urllib.request.urlopen(other)
            self.assertEqual(refused.exception.code, 404)
            refused.exception.close()
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(urllib.request.Request(address, headers={"Host": "localhost.example.com"}))
        self.assertEqual(refused.exception.code, 403)
        refused.exception.close()

        def shown():
            with urllib.request.urlopen(address) as answer:
                self.assertEqual(answer.headers["Cache-Control"], "no-store")
                return answer.read().decode()

        until("the page shows the stacks", lambda: "never created" in shown())
        self.assertIn("connect-src 'self'", shown())
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(60), 0)


if __name__ == "__main__":
    unittest.main()
