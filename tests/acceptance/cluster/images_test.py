"""When the channel has a newer image, a group keeps its current one until that is old or withdrawn."""

import copy
import datetime
import json
import re
import unittest
import xml.etree.ElementTree as ElementTree

import cluster
import world

FIRST, NEXT = "ami-0f1a7ca4000000001", "ami-0f1a7ca400000000f"


class Images(cluster.AppliedCase):
    def setUp(self):
        super().setUp()
        self.proxy.rewrite = self.published
        self.proxy.before = self.same_as_first
        self.days, self.is_withdrawn, self.has_next = 0, False, False

    def same_as_first(self, _, request):
        """Turns a request for the next image into one for the first. They differ only in their ids."""
        request.is_next = NEXT.encode() in request.body
        request.body = request.body.replace(NEXT.encode(), FIRST.encode())

    def published(self, request, content):
        """Rewrites the response: sets the first image's age, and adds the next image."""
        if request.operation != "DescribeImages" or FIRST.encode() not in content:
            return content
        answer = ElementTree.fromstring(content)
        space = answer.tag.partition("}")[0] + "}"
        ElementTree.register_namespace("", space.strip("{}"))
        if request.is_next:
            return content.replace(FIRST.encode(), NEXT.encode())
        images = answer.find(f"{space}imagesSet")
        first = next(image for image in images if image.findtext(f"{space}imageId") == FIRST)
        if self.has_next and FIRST.encode() not in request.body:
            following = copy.deepcopy(first)
            following.find(f"{space}imageId").text = NEXT
            images.append(following)
        released = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=self.days)
        first.find(f"{space}creationDate").text = released.strftime("%Y-%m-%dT%H:%M:%S.000Z")
        if self.is_withdrawn:
            images.remove(first)
        return ElementTree.tostring(answer)

    def plan(self, *options, code):
        return self.cluster.terrace("plan", "-detailed-exitcode", *options, "worker", expect=code)

    def test_it_stays_until_it_is_old_or_gone(self):
        groups = world.session(self.proxy.endpoint)("autoscaling").describe_auto_scaling_groups()["AutoScalingGroups"]
        self.assertEqual(
            [tag["Value"] for group in groups for tag in group["Tags"] if tag["Key"] == "LaunchImage"], [FIRST, FIRST]
        )
        self.has_next, self.days = True, 55
        self.plan(code=0)
        self.assertIn(f'"{FIRST}" -> "{NEXT}"', self.plan("-var=image_days=30", code=2))
        self.days = 65
        self.assertIn(f'"{FIRST}" -> "{NEXT}"', self.plan(code=2))
        self.days, self.is_withdrawn = 10, True
        self.assertIn(f'"{FIRST}" -> "{NEXT}"', self.plan(code=2))

    def test_an_image_that_was_asked_for_stays_whatever_its_age(self):
        self.has_next, self.days = True, 300
        # The pin changes only the configuration.
        self.assertNotIn("aws_launch_template", self.plan("-var=os_version=4593.2.4", code=2))
        self.plan(f"-var=image_id={FIRST}", code=0)
        self.is_withdrawn, self.has_next = True, False
        output = " ".join(self.plan("-var=os_version=4593.2.4", code=1).split())
        self.assertIn("There is no image Flatcar-stable-4593.2.4-hvm in this region", output)

    def test_a_release_that_is_known_to_be_bad_is_left_out_or_warned_of(self):
        def found():
            findings = json.loads(self.cluster.terrace("doctor", "-json", expect=None))["findings"]
            return [each["level"] for each in findings if each["name"] == "image"]

        bad = self.moto.publish_image("Flatcar-stable-4757.2.1-hvm")
        self.days = 65
        self.plan(code=0)
        self.assertEqual(json.loads(self.cluster.terrace("image", "-json"))["newest"]["id"], FIRST)
        self.assertEqual(found(), ["ok"])
        for name, value in ("os_version", "4757.2.1"), ("image_id", bad):
            self.cluster.set(name, f'"{value}"')
            self.assertIn("is known to be bad", " ".join(self.plan(code=2).split()))
            self.assertEqual(found(), ["warning"])
            self.cluster.set(name, "null")
        self.cluster.set("os_version", '"4230.2.4"')
        self.assertEqual(found(), ["error"])

    def test_the_platform_and_the_programs_know_the_same_bad_releases(self):
        def releases(path):
            return set(re.findall(r"\b\d{4}\.\d+\.\d+\b|\b\d+\.\d{8}\.\d\.\d\b", (world.ROOT / path).read_text()))

        in_agent = releases("src/records/cluster/bad_versions.cpp")
        self.assertEqual(releases("platform/modules/node-group/image.tf"), in_agent)

    def test_a_disk_that_the_image_does_not_fit_on_is_refused_before_anything_changes(self):
        self.plan("-var=worker_disk_gib={root=13}", code=2)
        self.proxy.rewrite = lambda request, content: content.replace(b"<volumeSize>13<", b"<volumeSize>20<")
        output = " ".join(self.plan(code=1).split())
        self.assertIn("root = 16 GiB, and the image Flatcar-stable-4593.2.4-hvm needs 20", output)

    def test_an_instance_type_that_is_not_there_is_refused_in_the_plan(self):
        self.assertIn("t3.mikro", self.plan("-var=worker_instance_type=t3.mikro", code=1))


if __name__ == "__main__":
    unittest.main()
