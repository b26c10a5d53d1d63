"""A user who has nothing but the policy that `terrace permissions` prints."""

import pathlib
import tempfile
import uuid

import world


def operator_of(terrace: world.Terrace, endpoint: str) -> world.Terrace:
    """Prints the policy of the cluster directory as it is now, and returns terrace as a new user with that policy."""
    iam, name = world.session(endpoint)("iam"), f"operator-{uuid.uuid4().hex[:8]}"
    iam.create_user(UserName=name)
    with tempfile.TemporaryDirectory(prefix="policy-") as folder:
        terrace("permissions", f"-out={folder}", "all")
        for path in pathlib.Path(folder).iterdir():
            policy = iam.create_policy(PolicyName=f"{name}-{path.stem}", PolicyDocument=path.read_text())
            iam.attach_user_policy(UserName=name, PolicyArn=policy["Policy"]["Arn"])
    key = iam.create_access_key(UserName=name)["AccessKey"]
    keys = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
    return world.Terrace(terrace.directory, terrace.environment | keys)
