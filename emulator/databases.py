"""Plays RDS's PostgreSQL in the lab, with a real server that exists as long as the lab's first such instance."""

import json
import pathlib
import shutil
import tempfile
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID
from moto.rds.models import DBInstance, rds_backends

from .postgres_server import PostgresServer


class Databases:
    def __init__(self, address: str) -> None:
        self.address = address
        self.instance: Any = None
        self.server: PostgresServer | None = None
        named = vars(DBInstance)["address"].fget
        played = property(lambda each: address if each.engine == "postgres" else named(each))
        setattr(DBInstance, "address", played)  # noqa: B010 (mypy refuses the assignment)

    def after_request(self) -> None:
        instances = [
            each
            for backend in rds_backends[DEFAULT_ACCOUNT_ID].values()
            for each in backend.databases.values()
            if each.engine == "postgres" and hasattr(each, "master_user_secret")
        ]
        if self.server and self.instance not in instances:
            self.server.stop()
            shutil.rmtree(self.server.folder)
            self.server = None
        if instances and not self.server:
            self.instance = instances[0]
            password = json.loads(self.instance.master_user_secret.secret.secret_string)["password"]
            folder = pathlib.Path(tempfile.mkdtemp(prefix="postgres-", dir="/run"))  # the lab's own /run
            self.server = PostgresServer(folder, self.address, self.instance.port)
            self.server.start(self.instance.master_username, password)
