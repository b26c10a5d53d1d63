"""The emulated AWS of the tests, the demo and the lab: moto behind AWS's rules. tests/README.md describes it."""
