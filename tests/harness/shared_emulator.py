"""ctest's fixture: starts the emulator that all tests fork. It ends with ctest."""

import os
import pathlib

import world

_, port = world.start_emulator(os.getppid(), "--preload")
pathlib.Path(os.environ[world.SHARED]).write_text(str(port))
