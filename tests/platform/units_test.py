"""The scripts of the nodes' units. Each runs below a temporary root: its disks are files, and Docker, nvme and iptables
are stand-ins."""
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

NODES = pathlib.Path(__file__).resolve().parents[2] / "platform/nodes"
MIB = 1 << 20


class Script(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="units-")
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)

    def write(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def read(self, path):
        return (self.root / path).read_text() if (self.root / path).exists() else None

    def tool(self, name, body):
        self.write(f"bin/{name}", f'#!/bin/bash\ncd {self.root}\necho "{name} $*" >> asked\n{body}\n').chmod(0o755)

    def asked(self):
        """What the stand-ins were asked since the last call."""
        lines = (self.read("asked") or "").splitlines()
        self.write("asked", "")
        return lines

    def run_script(self, path, *arguments, **environment):
        text = re.sub(r"(?m)^%\{.*\n", "", (NODES / path).read_text())
        self.assertNotIn("${", text, "the template would replace it")
        return subprocess.run(["bash", "-c", text, path, self.root, *arguments], text=True, capture_output=True,
                              timeout=60,
                              env={"PATH": f"{self.root}/bin:{os.environ['PATH']}:/usr/sbin", **environment})


class DiskScript(Script):
    def setUp(self):
        super().setUp()
        self.tool("udevadm", "")
        self.tool("nvme", 'cat "$3.controller"')

    def disk(self, device, name=None, model="Amazon Elastic Block Store", serial=""):
        file = self.write(f"dev/{device}", "")
        os.truncate(file, 16 * MIB)
        if name is not None:  # the layout of ebsnvme-id in amazon-ec2-utils 2.2.0
            start = "\0" * 4 + serial.ljust(20) + model.ljust(40)
            self.write(f"dev/{device}.controller", start.ljust(3072, "\0") + name.ljust(1024))
        return file

    def look_like_atari(self, disk) -> None:
        """The random bytes of a new encrypted volume can pass for this table: the disk's size, and one partition."""
        with open(disk, "r+b") as file:
            file.seek(0x1C2)
            file.write((1000).to_bytes(4, "big") + b"\x01GEM" + (2).to_bytes(4, "big") + (100).to_bytes(4, "big"))
        found = subprocess.check_output(["/usr/sbin/wipefs", "--noheadings", "--output", "TYPE", disk], text=True)
        self.assertIn("atari", found)

    def prepare(self):
        """Returns the label of each device, and the code of each report."""
        done = self.run_script("common/files/etc/terrace/prepare-disks", "0")
        self.assertEqual(done.returncode, 0, done.stderr)
        labels = {}
        for device in self.root.glob("dev/*"):
            if device.is_file() and not device.suffix and (label := device.read_bytes()[1144:1160].strip(b"\0")):
                labels[device.name] = label.decode()
        return labels, {file.name: file.read_text().split()[0] for file in self.root.glob("run/terrace/disks/*")}


class Disks(DiskScript):
    def test_volumes_are_found_by_the_name_that_ebs_keeps(self):
        self.disk("nvme0n1", "/dev/xvdc")
        self.disk("nvme1n1", "xvda")
        self.disk("nvme2n1", "xvdb", model="Amazon EC2 NVMe Instance Storage")
        self.disk("nvme3n1", "xvdbb")
        self.disk("nvme4n1")
        self.assertEqual(self.prepare(), ({"nvme0n1": "data"}, {"docker": "disk_missing"}))
        self.disk("nvme10n1", "xvdb")
        self.assertEqual(self.prepare(), ({"nvme0n1": "data", "nvme10n1": "docker"}, {}))

    def test_nvme_may_have_only_the_newer_command(self):
        """nvme-cli 3.0-rc1 can be built without id-ctrl: src/nvme-builtin.h."""
        self.tool("nvme", '[[ $2 == ctrl ]] && cat "$4.controller"')
        self.disk("nvme1n1", "xvdb")
        self.assertEqual(self.prepare(), ({"nvme1n1": "docker"}, {"data": "disk_missing"}))

    def test_an_error_of_nvme_is_reported(self):
        self.tool("nvme", "echo Permission denied >&2; exit 1")
        self.disk("nvme1n1", "xvdb")
        self.assertEqual(self.prepare()[0], {})
        self.assertIn("nvme1n1: Permission denied", self.read("run/terrace/disks/docker"))

    def test_of_two_volumes_with_one_name_neither_is_formatted(self):
        for device in ("nvme1n1", "nvme2n1"):
            self.disk(device, "xvdc")
        self.assertEqual(self.prepare()[0], {})

    def test_only_a_blank_volume_is_formatted(self):
        without_start = 'dd if=/dev/zero of="$0" bs=64k count=1 conv=notrunc'
        for what, command in {
                "our own": 'mkfs.ext4 -q -L data "$0"',
                "another label": 'mkfs.ext4 -q -L backup "$0"',
                "no label": 'mkfs.ext4 -q "$0"',
                "swap": 'mkswap "$0"',
                "a partition table": r'printf "\x55\xaa" | dd of="$0" bs=1 seek=510 conv=notrunc',
                "LUKS": r'printf "LUKS\xba\xbe\x00\x01" | dd of="$0" conv=notrunc',
                "a damaged superblock": f'mkfs.ext4 -q -L data "$0" && {without_start}'}.items():
            with self.subTest(what):
                disk = self.disk("xvdc")
                subprocess.run(["bash", "-c", command, disk], check=True, capture_output=True,
                               env={"PATH": f"{os.environ['PATH']}:/usr/sbin"})
                before = disk.read_bytes()
                self.assertEqual(self.prepare()[1].get("data"), None if what == "our own" else "disk_unusable")
                self.assertTrue(disk.read_bytes() == before)
        # The last one is also what an interrupted mkfs leaves.
        self.write("var/lib/terrace/formatting-data", "")
        self.assertEqual(self.prepare()[0], {"xvdc": "data"})
        self.assertIsNone(self.read("var/lib/terrace/formatting-data"))

    def test_an_atari_table_alone_is_no_content(self) -> None:
        for name in "mount", "umount", "btrfs", "chmod", "chattr", "systemctl", "modprobe":
            self.tool(name, "")
        self.write("etc/systemd/system/opt-data.mount", "[Mount]")
        docker, data = self.disk("xvdb"), self.disk("xvdc")
        os.truncate(data, 128 * MIB)
        for disk in docker, data:
            self.look_like_atari(disk)
        self.assertEqual(self.prepare(), ({"xvdb": "docker"}, {}))
        self.assertIn("Type=btrfs", self.read("etc/systemd/system/opt-data.mount.d/10-btrfs.conf"))

        subprocess.run(["/usr/sbin/mkfs.ext4", "-q", "-L", "other", self.disk("xvdb")], check=True)
        with open(data, "r+b") as file:
            file.write(bytes(MIB))  # only a backup superblock is left
        for disk in docker, data:
            self.look_like_atari(disk)
        self.assertEqual(self.prepare(), ({"xvdb": "other"}, {"docker": "disk_unusable", "data": "disk_unusable"}))

    def test_udev_reads_a_disk_again_until_its_label_has_a_link(self) -> None:
        def triggered() -> list[str]:
            self.prepare()
            return [os.path.basename(each) for each in self.asked() if each.startswith("udevadm trigger")]

        docker = self.disk("xvdb")
        self.disk("xvdc")
        self.assertEqual(triggered(), ["xvdb", "xvdc"])
        (docker.parent / "disk/by-label").mkdir(parents=True)
        (docker.parent / "disk/by-label/docker").symlink_to(docker)
        self.assertEqual(triggered(), ["xvdc"])

    def test_only_a_new_data_disk_of_containers_gets_btrfs(self) -> None:
        for name in "mount", "umount", "btrfs", "chmod", "chattr", "systemctl", "modprobe":
            self.tool(name, "")
        self.write("etc/systemd/system/opt-data.mount", "[Mount]")
        drop_in = "etc/systemd/system/opt-data.mount.d/10-btrfs.conf"
        self.disk("xvdb")
        os.truncate(disk := self.disk("xvdc"), 128 * MIB)
        self.tool("chattr", "exit 1")
        self.assertEqual(self.prepare(), ({"xvdb": "docker"}, {"data": "disk_unusable"}))
        self.tool("chattr", "")
        self.assertEqual(self.prepare()[1], {})
        self.assertIn("systemctl daemon-reload", self.asked())
        self.assertEqual(self.read(drop_in), "[Mount]\nType=btrfs\n")
        self.prepare()
        self.assertEqual([each for each in self.asked() if not each.startswith("udevadm")], [])

        with open(disk, "r+b") as file:
            file.write(bytes(MIB))
        self.assertEqual(self.prepare()[1], {"data": "disk_unusable"}, "a damaged superblock")
        subprocess.run(["/usr/sbin/mkfs.ext4", "-q", "-L", "data", self.disk("xvdc")], check=True)
        self.assertEqual(self.prepare(), ({"xvdb": "docker", "xvdc": "data"}, {}))
        self.assertIsNone(self.read(drop_in))

    def test_a_volume_that_cannot_be_read_is_not_blank(self):
        (self.root / "dev/xvdc").mkdir(parents=True)
        self.prepare()
        self.assertIn("cannot be read", self.read("run/terrace/disks/data"))

    def test_disks_that_an_earlier_version_swapped_stay_in_use(self):
        (self.root / "dev/disk/by-label").mkdir(parents=True)
        for device, label in (("xvdb", "data"), ("xvdc", "docker")):
            subprocess.run(["/usr/sbin/mkfs.ext4", "-q", "-L", label, self.disk(device)], check=True)
            (self.root / "dev/disk/by-label" / label).symlink_to(f"../../{device}")
        self.assertEqual(self.prepare(), ({"xvdb": "data", "xvdc": "docker"}, {}))


class OwnDisks(DiskScript):
    """Which device is mounted: with a copy next to it, and after an order of the swarm leader."""
    NOTHING = "/run/terrace/no-disk"

    def setUp(self) -> None:
        super().setUp()
        self.tool("systemctl", "")
        for unit in "var-lib-docker.mount", "opt-data.mount":
            self.write(f"etc/systemd/system/{unit}", "[Mount]")
        self.labeled("nvme1n1", "xvdb", "docker", "vol01")
        self.labeled("nvme2n1", "xvdc", "data", "vol02")

    def labeled(self, device: str, name: str, label: str, serial: str) -> None:
        subprocess.run(["/usr/sbin/mkfs.ext4", "-q", "-L", label, self.disk(device, name, serial=serial)], check=True)

    def pinned(self) -> dict[str, str]:
        """Returns what the mounts take in place of the label's link."""
        self.prepare()
        return {file.parent.name.removesuffix(".mount.d"):
                file.read_text().partition("What=")[2].strip().removeprefix(f"{self.root}/dev/")
                for file in self.root.glob("run/systemd/system/*/*.conf")}

    def test_a_copy_is_never_mounted(self) -> None:
        self.assertEqual(self.pinned(), {})
        self.labeled("nvme0n1", "/dev/xvdf", "data", "vol03")
        self.labeled("nvme3n1", "/dev/sdg", "docker", "vol04")
        self.assertEqual(self.pinned(), {"opt-data": "nvme2n1", "var-lib-docker": "nvme1n1"})
        (self.root / "dev/nvme2n1").unlink()
        (self.root / "dev/nvme3n1").unlink()
        self.assertEqual(self.pinned(), {"opt-data": self.NOTHING})
        self.assertEqual(self.prepare()[1], {"data": "disk_missing"})

    def test_nor_on_an_etcd_node_with_swapped_names(self) -> None:
        units = self.root / "etc/systemd/system"
        (units / "opt-data.mount").rename(units / "var-lib-etcd.mount")
        self.labeled("nvme1n1", "xvdb", "data", "vol01")
        self.labeled("nvme2n1", "xvdc", "docker", "vol02")
        self.labeled("nvme0n1", "/dev/xvdf", "data", "vol03")
        self.assertEqual(self.pinned(), {"var-lib-etcd": "nvme1n1"})

    def test_without_names_only_a_unique_label_counts(self) -> None:
        self.tool("nvme", "exit 1")
        self.assertEqual(self.pinned(), {})
        self.labeled("nvme0n1", "/dev/xvdf", "data", "vol03")
        self.assertEqual(self.pinned(), {"opt-data": self.NOTHING})

    def test_after_an_order_only_the_serial_counts_and_nothing_is_formatted(self) -> None:
        self.labeled("nvme3n1", "/dev/xvdf", "data", "vol03")
        for volume, device, code in (("none", self.NOTHING, "disk_missing"), ("vol-09", self.NOTHING, "disk_missing"),
                                     ("vol-03", "nvme3n1", None), ("vol-02", "nvme2n1", None)):
            self.write("var/lib/terrace/disk-order", f"1 {volume}\n")
            self.assertEqual((self.pinned(), self.prepare()[1].get("data")), ({"opt-data": device}, code), volume)
        blank = self.disk("nvme2n1", "/dev/xvdc", serial="vol02")
        self.assertEqual((self.pinned(), self.prepare()[1]), ({"opt-data": self.NOTHING}, {"data": "disk_unusable"}))
        self.assertFalse(any(blank.read_bytes()))
        self.look_like_atari(blank)
        before = blank.read_bytes()
        self.assertEqual(self.prepare()[1], {"data": "disk_unusable"})
        self.assertTrue(blank.read_bytes() == before)

    def data_disk(self, *words: str) -> tuple[int, str]:
        done = self.run_script("common/files/etc/terrace/data-disk", *words)
        return done.returncode, done.stdout.strip().replace(f"{self.root}/dev/", "")

    def test_data_disk_releases_mounts_and_grows(self) -> None:
        self.write("etc/terrace/prepare-disks", (NODES / "common/files/etc/terrace/prepare-disks").read_text())
        self.write("mounted", f"{self.root}/dev/nvme2n1")
        self.tool("findmnt", '[[ -e mounted ]] && if [[ $5 == SOURCE ]]; then cat mounted; else echo ext4; fi')
        self.tool("blockdev", 'stat --format %s "$2"')
        self.tool("resize2fs", "")
        self.tool("systemctl", """case "$1 $2" in
            show*) echo mine.service ;;
            stop*) rm -f mounted ;;
            "start opt-data.mount") cp next mounted ;;
        esac""")
        self.assertEqual(self.data_disk("show"), (0, "vol-02 ext4 yes"))
        self.write("var/lib/docker/volumes/metadata.db", "")
        self.assertEqual(self.data_disk("show"), (0, "vol-02 ext4 no"))

        self.write("var/lib/terrace/disk-order", "1 vol-04\n")
        self.labeled("nvme3n1", "/dev/xvdf", "data", "vol03")
        self.assertEqual([self.data_disk(each) for each in ("release", "release", "show")],
                         [(0, "nvme2n1"), (0, "nvme2n1"), (0, "")])
        self.assertEqual(self.data_disk("mount", "vol-04"), (3, ""))
        disk = self.disk("nvme2n1", "/dev/xvdc", serial="vol04")
        self.assertEqual(self.data_disk("mount", "vol-04"),
                         (1, "The volume vol-04 has no file system with the label data."))
        self.labeled("nvme2n1", "/dev/xvdc", "data", "vol04")
        self.assertIn("can't be mounted", self.data_disk("mount", "vol-04")[1])
        self.assertNotIn("--no-block", "".join(self.asked()))
        self.write("next", str(disk))
        self.assertEqual(self.data_disk("mount", "vol-04"), (0, ""))
        self.assertEqual([each for each in self.asked() if each.startswith(("resize2fs", "systemctl start --no"))],
                         [f"resize2fs {disk}",
                          "systemctl start --no-block docker.socket docker.service -- mine.service"])

        for size, grows in (16, False), (32, True), (32, False):
            os.truncate(disk, size * MIB)
            self.assertEqual((self.data_disk("grow")[0], f"resize2fs {disk}" in self.asked()), (0, grows))


class EtcdImage(Script):
    """An image is a file in registry/ or images/, which holds what its etcd prints."""

    def setUp(self):
        super().setUp()
        (self.root / "images").mkdir()
        for tag in ("3.5.1", "3.6.1", "3.8.0"):
            self.write(f"registry/etcd:{tag}", f"etcd Version: {tag}")
        self.write("registry/nginx:1", "nginx")
        self.tool("docker", r"""case "$1 $2" in
  "image inspect") [ -f "images/$6" ] && echo "id-$6" ;;
  "image ls") ls images ;;
  pull*) install -D "registry/$4" "images/$4" 2>/dev/null || { echo "manifest unknown" >&2; exit 1; } ;;
  create*) cp "images/$4" created ;;
  cp*) for name in etcd etcdutl; do
    printf '#!/bin/sh\necho %s\n' "$(<created)" > "$3/$name"; chmod +x "$3/$name"
  done ;;
  container*) exit 1 ;;
  tag*) mkdir -p "images/$(dirname "$4")" && cp "images/$3" "images/$4" ;;
esac""")

    def switch(self, image):
        """Returns the exit code, and the image of etcd's next start."""
        done = self.run_script("etcd/files/etc/terrace/pull-etcd-image", ETCD_IMAGE=image)
        self.assertEqual(self.read("run/terrace/etcd-image.problem") is None, done.returncode == 0, done.stderr)
        return done.returncode, (self.read("var/lib/terrace/etcd-image.env") or "\n").splitlines()[0].partition("=")[2]

    def test_a_known_image_is_neither_pulled_nor_copied_again(self):
        self.assertEqual(self.switch("etcd:3.5.1"), (0, "etcd:3.5.1"))
        self.asked()
        self.assertEqual(self.switch("etcd:3.5.1"), (0, "etcd:3.5.1"))
        self.assertEqual({line.split()[1] for line in self.asked()}, {"image"})

    def test_the_last_good_image_stays_until_another_works(self):
        self.switch("etcd:3.5.1")
        for image, code, why in (("etcd:typo", 1, "manifest unknown"), ("nginx:1", 3, "has no /usr/local/bin/etcd"),
                                 ("etcd:3.8.0", 3, "from 3.5 to 3.8"), ("", 3, "does not set ETCD_IMAGE")):
            self.assertEqual(self.switch(image), (code, "etcd:3.5.1"))
            self.assertIn(why, self.read("run/terrace/etcd-image.problem"))
            self.assertIn("3.5.1", self.read("opt/terrace/bin/etcdutl"))
        self.assertEqual(self.switch("etcd:3.6.1"), (0, "etcd:3.6.1"))
        self.assertIn("3.6.1", self.read("opt/terrace/bin/etcdutl"))

    def test_either_of_etcds_registries_is_enough(self):
        quay, gcr = "quay.io/coreos/etcd:v3.5.", "gcr.io/etcd-development/etcd:v3.5."
        for wanted, published in (quay + "1", gcr + "1"), (gcr + "2", quay + "2"):
            self.write(f"registry/{published}", "etcd Version: 3.5.1")
            self.assertEqual(self.switch(wanted), (0, wanted))
        self.write(f"registry/{gcr}3@sha256:0", "etcd Version: 3.5.1")
        self.assertEqual(self.switch(quay + "3@sha256:0"), (1, gcr + "2"))

    def test_a_new_docker_disk_gets_the_last_good_image_again(self):
        self.switch("etcd:3.5.1")
        (self.root / "images/etcd:3.5.1").unlink()
        self.assertEqual(self.switch("etcd:typo"), (1, "etcd:3.5.1"))
        self.assertIsNotNone(self.read("images/etcd:3.5.1"))

    def test_a_node_of_an_earlier_configuration_keeps_its_image(self):
        self.assertEqual(self.switch("etcd:typo"), (1, ""))
        self.write("images/etcd:3.5.1", "etcd Version: 3.5.1")
        self.assertEqual(self.switch("etcd:typo"), (1, "etcd:3.5.1"))


class Flannel(Script):
    def connect(self, subnet):
        self.write("run/flannel/started", "")
        self.write("run/flannel/subnet.env",
                   f"FLANNEL_NETWORK=10.2.0.0/16\nFLANNEL_SUBNET={subnet}\nFLANNEL_MTU=8951\n")
        done = self.run_script("flatcar/files/etc/terrace/connect-flannel")
        self.assertEqual(done.returncode, 0, done.stderr)
        return [line for line in self.asked() if "--insert" in line or "restart" in line]

    def test_rules_are_added_once_and_docker_restarts_only_for_a_new_subnet(self):
        (self.root / "var/lib/terrace").mkdir(parents=True)
        self.tool("systemctl", "")
        self.tool("iptables", 'case $4 in --check) [ -e "$3.rule" ] ;; --insert) touch "$3.rule" ;; esac')
        rule = "--source 10.2.0.0/16 --destination 10.2.0.0/16 --jump ACCEPT"
        restart = "systemctl try-restart docker.service"
        self.assertEqual(self.connect("10.2.7.1/24"), [f"iptables --wait --table filter --insert DOCKER-USER {rule}",
                                                       f"iptables --wait --table raw --insert PREROUTING {rule}",
                                                       restart])
        self.assertEqual(self.connect("10.2.7.1/24"), [])
        self.assertEqual(self.connect("10.2.8.1/24"), [restart])
        self.assertEqual(self.read("var/lib/terrace/flannel-docker.env"), "DOCKER_OPTS=--bip=10.2.8.1/24 --mtu=8951\n")

    def test_either_of_its_registries_is_enough(self):
        self.tool("ctr", """case $4 in
            check) cat images ;;
            pull) grep -xF "$5" published >> images ;;
            tag) grep -qxF "$6" images && echo "$7" >> images ;;
        esac""")
        hub, ghcr, own = "docker.io/flannel/flannel:1", "ghcr.io/flannel-io/flannel:1", "example.com/flannel:1"
        for wanted, had, published, works in ((hub, hub, "", True), (hub, "", hub, True), (hub, "", ghcr, True),
                                              (hub, "", "", False), (own, "", ghcr, False)):
            self.write("images", had + "\n")
            self.write("published", published)
            done = self.run_script("flatcar/files/etc/terrace/pull-flannel-image", IMAGE=wanted)
            self.assertEqual((done.returncode == 0, wanted in self.read("images").split()), (works, works), published)


if __name__ == "__main__":
    unittest.main()
