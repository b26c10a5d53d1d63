"""Seeded random lives: a configuration, then edits and commands. `command.py` is the entry point."""
