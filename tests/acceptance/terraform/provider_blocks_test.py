"""Provider blocks that depend on data sources or change their alias, and secrets in the warning after a kill."""

import unittest

import plugins_test
from polling import until

THING = 'resource "example_thing" "a" {\n  provider = example.%s\n  name = "a"\n}\n'


class ProviderBlocks(plugins_test.PluginCase):
    def configure(self, alias, key):
        things = self.folder / "things"
        self.write(
            'data "local_file" "key" {\n  filename = terraform_data.place.output\n}\n'
            'resource "terraform_data" "place" {\n  input = "key"\n}\n'
            f'provider "example" {{\n  alias = "{alias}"\n  folder = "{things}"\n'
            "  key = data.local_file.key.content\n}\n"
            + THING % alias
        )
        (self.folder / "run/key").write_text(key)

    def test_a_destroy_reads_the_inputs_of_a_renamed_provider_block(self):
        self.configure("first", "monday")
        self.run_in("apply", "-auto-approve")
        self.configure("primary", "tuesday")
        self.run_in("plan", "-destroy", "-target=example_thing.a", "-out=plan")
        self.run_in("apply", "plan")
        self.assertEqual((self.folder / "things/calls").read_text().splitlines()[-1], "apply a None tuesday")
        self.assertEqual(self.things(), {})

    def test_the_warning_after_a_kill_hides_a_sensitive_name(self):
        self.write('resource "example_thing" "a" {\n  name = sensitive("key")\n  behavior = "slow"\n}\n')
        with self.start("apply", "-auto-approve") as process:
            until("the provider creates", (self.folder / "things/waits").exists, 60)
            process.kill()
        warning = self.start("plan").communicate()[0]
        self.assertIn("may exist", warning)
        self.assertNotIn('"key"', warning)


if __name__ == "__main__":
    unittest.main()
