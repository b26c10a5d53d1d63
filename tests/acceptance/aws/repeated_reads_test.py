"""The emulator remembers responses. None of them outlives a change."""

import json
import random
import unittest

import boto3
import botocore.exceptions
import world


class RepeatedReads(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.client = world.session(self.moto.endpoint)
        self.client("s3").create_bucket(Bucket="notes", CreateBucketConfiguration={"LocationConstraint": world.REGION})

    def test_each_read_sees_the_last_write(self) -> None:
        s3, ec2, draw = self.client("s3"), self.client("ec2"), random.Random(1)
        objects: dict[str, bytes] = {}
        keys: set[str] = set()
        for step in range(200):
            name = draw.choice("abc")
            match draw.randrange(6):
                case 0:
                    objects[name] = b"%d" % step
                    s3.put_object(Bucket="notes", Key=name, Body=objects[name])
                case 1:
                    objects.pop(name, None)
                    s3.delete_object(Bucket="notes", Key=name)
                case 2:
                    (ec2.delete_key_pair if name in keys else ec2.create_key_pair)(KeyName=name)
                    keys ^= {name}
                case 3:
                    self.assertEqual({each["KeyName"] for each in ec2.describe_key_pairs()["KeyPairs"]}, keys)
                case _ if name in objects:
                    self.assertEqual(s3.get_object(Bucket="notes", Key=name)["Body"].read(), objects[name])
                    first = s3.get_object(Bucket="notes", Key=name, Range="bytes=0-0")["Body"].read()
                    self.assertEqual(first, objects[name][:1])
                case _:
                    self.assertRaises(s3.exceptions.NoSuchKey, s3.get_object, Bucket="notes", Key=name)

    def test_a_read_needs_the_permission_each_time(self) -> None:
        iam = self.client("iam")
        iam.create_user(UserName="ada")
        key = iam.create_access_key(UserName="ada")["AccessKey"]
        ada = boto3.Session(key["AccessKeyId"], key["SecretAccessKey"], region_name=world.REGION)
        s3 = ada.client("s3", endpoint_url=self.moto.endpoint)
        policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}
        iam.put_user_policy(UserName="ada", PolicyName="s3", PolicyDocument=json.dumps(policy))
        s3.list_objects_v2(Bucket="notes")
        iam.delete_user_policy(UserName="ada", PolicyName="s3")
        self.client("s3").list_objects_v2(Bucket="notes")
        for _ in range(2):
            self.assertRaises(botocore.exceptions.ClientError, s3.list_objects_v2, Bucket="notes")
        self.assertEqual(self.moto.rules()["refused"], {"s3:ListObjectsV2 AccessDenied": 2})

    def test_a_control_is_a_change(self) -> None:
        def images() -> set[str]:
            return {each["ImageId"] for each in self.client("ec2").describe_images()["Images"]}

        before, published = images(), self.moto.publish_image("Flatcar-stable-9999.0.0-hvm")
        self.assertEqual(images(), before | {published})


if __name__ == "__main__":
    unittest.main()
