"""AWS returns "not found" for objects that were just created. `types_test.py --late` tests every resource type this
way."""

import re
import unittest

import botocore.session
import cluster
import policy_users
import world


class Platform(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)

    def test_all_stacks_come_up_and_go_down_at_the_first_try(self):
        before = world.inventory(self.moto.endpoint)
        self.moto.late_answers()
        made = cluster.Cluster(self.moto.endpoint, cluster.EVERYTHING, cluster.ALL)
        self.addCleanup(made.close)
        made.terrace("up", "-auto-approve", "all")
        made.terrace("plan", "-detailed-exitcode", "all")
        made.terrace("down", "-auto-approve", "all")
        self.assertEqual(world.added(world.inventory(self.moto.endpoint), before), {})

    def test_a_tag_condition_denies_what_is_new_or_gone(self):
        made = cluster.Cluster(self.moto.endpoint, 'topology = "private"\n')
        self.addCleanup(made.close)
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        operator = policy_users.operator_of(made.terrace, self.moto.endpoint)
        operator.environment["AWS_ENDPOINT_URL"] = proxy.endpoint
        before = world.inventory(self.moto.endpoint)
        self.moto.late_answers()
        operator("up", "-auto-approve", "vpc")
        answered = set()

        def lose_first_response(_, request):
            if request.service == "ec2" and request.operation.startswith("Delete") and request.body not in answered:
                answered.add(request.body)
                raise ConnectionError

        proxy.after = lose_first_response
        operator("down", "-auto-approve", "vpc")
        self.assertEqual(world.added(world.inventory(self.moto.endpoint), before), {})

    def test_workers_come_up_in_a_new_account(self):
        self.moto.new_account()
        made = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(made.close)
        output = made.terrace("up", "-auto-approve", "worker")
        self.assertEqual(output.count("A launch failed, and the group keeps trying: Authentication Failure"), 1)
        made.terrace("plan", "-detailed-exitcode", "worker")


def retry_lists(source):
    """Yields (service, text) for the literals and constants that a source file passes to call_while."""
    constants = dict(re.findall(r'constexpr const char\* (k\w+) =\s*((?:"[^"]*"\s*)+);', source))
    for service, codes in re.findall(r'call_while\(\s*\w+, "(\w+)",\s*[^,]+,\s*[^,]+,([^;]*);', source):
        named = [constants.get(name, "") for name in re.findall(r"\bk[A-Z]\w+", codes)]
        if re.match(r"\s*(retry|codes)\b", codes):  # a parameter
            named = constants.values()
        for text in [codes, *named]:
            yield service, "".join(re.findall(r'"([^"]*)"', text))


class RetryLists(unittest.TestCase):
    def test_every_code_is_one_of_the_service(self):
        session, checked, unknown = botocore.session.get_session(), 0, set()
        for path in (world.ROOT / "src/aws/types").rglob("*.cpp"):
            for service, text in retry_lists(path.read_text()):
                if service in ("ec2", "s3"):  # their models list few codes or none
                    continue
                errors = session.get_service_model(service).error_shapes
                codes = {part for part in text.split("|") if re.fullmatch(r"([A-Z][A-Za-z]*[a-z][A-Za-z]*\.?)+", part)}
                checked += len(codes)
                on_the_wire = {shape.error_code for shape in errors}
                unknown |= {(path.name, code) for code in codes if code not in on_the_wire}
        # AWS sends this one for a certificate that is not issued yet, although the model lacks it.
        self.assertEqual(unknown, {("lb_listener.cpp", "UnsupportedCertificate")})
        self.assertGreater(checked, 50)


if __name__ == "__main__":
    unittest.main()
