"""Two confined applications on one worker with a real Docker Engine. lab-test and `check all` run this case."""

import base64
import json
import pathlib
import sys
import tempfile
from typing import Any

import lab
import swarm
import world
from https_labs import HttpsCase
from polling import until

BUCKET = f"s3://{world.ACCOUNT}-lab-cloudinit/etcd/apps"
BLOG = "https://blog.lab.localhost/"
NAME_OF_BLOG = "blog_web.blog_https"
# Additions to the service, and to the Compose file. The first two take blog's requests.
ESCAPES: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
    "alias": ({"networks": {"https": {"aliases": [NAME_OF_BLOG]}}}, {}),
    "hostname": ({"hostname": f"tasks.{NAME_OF_BLOG}"}, {}),
    "port": ({"ports": ["9980:8080"]}, {}),
    "network": ({"networks": ["https", "a"]}, {"networks": {"a": {"external": True, "name": "blog_https"}}}),
    "volume": ({}, {"volumes": {"data": {"name": "blog_data"}}}),
}


def compose(app: str) -> dict[str, Any]:
    web = {
        "image": "site:1",
        "command": ["sh", "-c", f"[ -e /data/index.html ] || echo {app} >/data/index.html; httpd -f -p 8080 -h /data"],
        "stop_signal": "SIGKILL",
        "volumes": ["data:/data"],
        "configs": ["note"],
        # Docker must overwrite these, which say whose role a task gets, and whose service it is.
        "labels": {"com.docker.swarm.service.name": "blog_web"},
        "deploy": {
            "endpoint_mode": "dnsrr",
            "labels": {"terrace.https": f"{app}.lab.localhost:8080", "com.docker.stack.namespace": "blog"},
        },
    }
    return {"services": {"web": web}, "volumes": {"data": {}}, "configs": {"note": {"content": app}}}


class Confined(HttpsCase):
    def put(self, key: str, document: dict[str, Any]) -> None:
        (self.folder / "object").write_text(json.dumps(document))
        self.swarm.run(
            "exec", sys.executable, "-m", "awscli", "s3", "cp", str(self.folder / "object"), f"{BUCKET}/{key}"
        )

    def store(self, escape: str, version: str) -> None:
        """Requests a version of shop as its deploy role can, without the checks of `terrace apps deploy`."""
        stack, (service, rest) = compose("shop"), ESCAPES[escape]
        stack["services"]["web"] |= {"networks": ["https"]} | service
        stack |= rest
        stack["networks"] = stack.get("networks", {}) | {"https": {"attachable": True}}
        self.put(
            f"versions/shop/{version}.json",
            {"files": {"compose.yaml": base64.b64encode(json.dumps(stack).encode()).decode()}},
        )
        self.put("wanted/shop.json", {"request": version, "version": version})
        self.put("bell.json", {"id": version})

    def in_task(self, app: str, script: str) -> str:
        (container,) = self.swarm.docker("worker-1", "ps", "-qf", f"name={app}_web").split()
        return self.swarm.docker("worker-1", "exec", container, "sh", "-c", script)

    def list_applications(self, shop: str) -> None:
        self.set_value("applications", f"{{ blog = {{}}, shop = {shop} }}")
        self.terrace("up", "-auto-approve", "applications")

    def test_neither_gets_the_requests_names_volumes_or_credentials_of_the_other(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        image = swarm.save_image(
            self.folder / "site.tar", "site:1", ["sh", "cat", "httpd", "wget", "hostname", "timeout"], {}
        )
        self.begin("-size=1", "-workers=1", "-https", "-applications", f"-preload={image}")
        self.list_applications("{}")
        for app in "blog", "shop":
            self.terrace("apps", "deploy", self.write_app(app, compose(app)))
            until(f"{app} answers", lambda app=app: self.get(f"https://{app}.lab.localhost/") == f"{app}\n 200", 60)

        places = ["blog_web", f"tasks.{NAME_OF_BLOG}", *self.in_task("blog", "hostname -i").split(), "shop_web"]
        script = "".join(f"timeout 2 wget -qO- http://{each}:8080/ 2>/dev/null || echo none;" for each in places)
        self.assertEqual(self.in_task("shop", script).split(), ["none"] * (len(places) - 1) + ["shop"])
        keys = json.loads(self.in_task("shop", "wget -qO- $AWS_CONTAINER_CREDENTIALS_FULL_URI"))
        self.assertTrue(keys["RoleArn"].endswith("role/lab-app-shop"), keys["RoleArn"])
        self.assertIn("shop\n", self.terrace("apps", "run", "shop", "web", "--", "cat", "/data/index.html"))

        for number, escape in enumerate(ESCAPES):
            version = f"{number:012x}"
            self.store(escape, version)
            until(
                f"the {escape} is refused",
                lambda version=version: self.app("shop").get("failed", {}).get("version") == version,
                90,
            )
            self.assertIn("is confined", self.app("shop")["failed"]["why"])
            self.assertEqual(self.get(BLOG), "blog\n 200", escape)

        # Without confinement the same versions take the requests, so this test can see that.
        self.list_applications("{ host_access = true }")
        for number, escape in enumerate(("alias", "hostname")):
            self.terrace("apps", "deploy", "shop")
            until("blog has its requests", lambda: self.get(BLOG) == "blog\n 200", 60)
            self.store(escape, f"f{number:011x}")
            until(f"the {escape} takes them", lambda: self.get(BLOG) == "shop\n 200", 90)


if __name__ == "__main__":
    lab.main()
