"""Plays RDS's PostgreSQL in the lab, with a real server that exists as long as the lab's first such instance."""

import json
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID
from moto.rds.models import DBInstance, rds_backends

from .postgres_server import PostgresServer, postgres_programs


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
            self.server.close()
            self.server = None
        if instances and not self.server:
            self.instance = instances[0]
            password = json.loads(self.instance.master_user_secret.secret.secret_string)["password"]
            port, user = self.instance.port, self.instance.master_username
            parent = "/run"  # the lab's own
            self.server = PostgresServer(self.address, port, user, password, postgres_programs(), parent)
