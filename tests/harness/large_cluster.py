"""A cluster with many workers on the emulated AWS, and the reports that its nodes would write."""

import datetime
import json

import cluster
import world

# Unlike AWS, the emulator launches a group's instances before it responds. A thousand can outlast the request's
# timeout, and each retry then launches them again.
STEP = 200


class LargeCluster:
    def __init__(self, workers: int, values: str = "") -> None:
        self.moto = world.Moto()
        self.proxy = world.Proxy(self.moto.endpoint)
        self.cluster = cluster.Cluster(self.proxy.endpoint, values)
        self.terrace = self.cluster.terrace
        self.workers = workers

    def up(self) -> None:
        for size in *range(STEP, self.workers, STEP), self.workers:
            self.cluster.set("worker_size", f"{{ desired = {size}, max = {self.workers} }}")
            self.terrace("up", "-auto-approve", "worker")
        client = world.session(self.moto.endpoint)
        client("ssm").put_parameter(Name="/harbor/etcd/ca", Value="a CA", Type="SecureString")
        self.s3 = client("s3")
        self.nodes = json.loads(self.terrace("nodes", "-json"))

    def report(self) -> None:
        """Writes new reports in which all nodes are healthy."""
        now = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        (member,) = [node["id"] for node in self.nodes if node["role"] == "etcd"]
        members = [{"id": "1", "name": member, "address": "10.10.1.4", "learner": False, "healthy": True}]
        machines = [
            {"id": node["id"], "address": "10.10.32.4", "metadata": {"role": node["role"], "containers": "active"}}
            for node in self.nodes
        ]
        for name, document in {
            "status": {"time": now, "cluster_id": "1", "leader": "1", "members": members},
            "machines": {"machines": machines},
            "apps/status": {"time": now, "applications": [], "problems": [], "instances": [], "features": ["cancel"]},
        }.items():
            bucket = f"{world.ACCOUNT}-harbor-cloudinit"
            self.s3.put_object(Bucket=bucket, Key=f"etcd/{name}.json", Body=json.dumps(document))

    def close(self) -> None:
        self.cluster.close()
        self.proxy.close()
        self.moto.close()
