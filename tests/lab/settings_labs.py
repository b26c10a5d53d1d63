"""The Compose settings that Docker 20.10 or `docker stack deploy` lacks reach the tasks on the nodes' Docker."""

import lab
from data_labs import DATABASE, PLAIN, DataCase


class Settings(DataCase):
    def test_each_reaches_the_task(self) -> None:
        self.begin_with_image("-workers=1")
        prepare = DATABASE | {"command": ["sh", "-c", "mkdir -p /data/part; echo inner >/data/part/a; sleep 9999"]}
        services = {"prepare": prepare | {"volumes": ["data:/data"]}}
        self.deploy("shop", services, volumes={"data": {}})
        services["web"] = PLAIN | {
            "image": "box:1",
            "command": ["sleep", "9999"],
            "security_opt": ["no-new-privileges:true", "seccomp=unconfined"],
            "group_add": [4711],
            "dns_opt": ["attempts:4"],
            "tmpfs": ["/scratch:mode=1750,exec"],
            "volumes": [
                {"type": "volume", "source": "data", "target": "/part", "volume": {"subpath": "part"}},
                {"type": "bind", "source": "/dev", "target": "/devices", "bind": {"recursive": "disabled"}},
            ],
        }
        self.assertNotIn("does not support", self.deploy("shop", services, volumes={"data": {}}))
        status = self.read("shop_web", "/proc/1/status")
        for line in r"NoNewPrivs:\s+1", r"Seccomp:\s+0", r"Groups:.*\b4711\b":
            self.assertRegex(status, line)
        self.assertIn("attempts:4", self.read("shop_web", "/etc/resolv.conf"))
        mounts = self.read("shop_web", "/proc/mounts")
        self.assertRegex(mounts, r" /scratch tmpfs (?!.*noexec).*mode=1750")
        self.assertIn(" /devices ", mounts)
        self.assertNotIn(" /devices/", mounts)
        self.assertEqual(self.read("shop_web", "/part/a"), "inner\n")
        self.assertIn("does not accept ssh", self.terrace("apps", "exec", "shop", "web", "--", "true", expect=1))


if __name__ == "__main__":
    lab.main()
