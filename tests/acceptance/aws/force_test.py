"""With force_destroy and its kin, a destroy removes what hashicorp/aws removes, also if somebody added it by hand.

usage: force_test.py [ForceTest.test_NAME...]"""

import datetime
import pathlib
import tempfile
import unittest

import world

SSH_KEY = "ssh-rsa " + "A" * 372


class ForceTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.client = staticmethod(world.session(cls.moto.endpoint))

    def apply(self, text: str) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-force-")))
        (self.directory / "main.tf").write_text(text)
        self.terrace = world.Terrace(self.directory, world.environment(self.moto.endpoint))
        self.terrace("apply", "-auto-approve")

    def test_a_bucket_with_locked_objects(self) -> None:
        self.apply("""
            resource "aws_s3_bucket" "it" {
              bucket              = "locked"
              object_lock_enabled = true
              force_destroy       = true
            }""")
        s3 = self.client("s3")
        retention = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": datetime.datetime(2999, 1, 1)}
        hold = {"ObjectLockLegalHoldStatus": "ON"}
        for key, lock in (("held", hold), ("held", {}), ("retained", retention), ("both", retention | hold)):
            s3.put_object(Bucket="locked", Key=key, Body=b"x", ChecksumAlgorithm="SHA256", **lock)
        s3.delete_object(Bucket="locked", Key="held")
        self.terrace("destroy", "-auto-approve")
        self.assertNotIn("locked", [each["Name"] for each in s3.list_buckets()["Buckets"]])

    def test_an_object_keeps_its_legal_hold_until_force_is_set(self) -> None:
        s3 = self.client("s3")
        s3.create_bucket(
            Bucket="holds",
            CreateBucketConfiguration={"LocationConstraint": world.REGION},
            ObjectLockEnabledForBucket=True,
        )
        text = """
            resource "aws_s3_object" "it" {
              bucket                        = "holds"
              key                           = "evidence"
              content                       = "x"
              object_lock_legal_hold_status = "ON"
              force_destroy                 = false
            }"""
        self.apply(text)
        self.assertIn("AccessDenied", self.terrace("destroy", "-auto-approve", expect=1))
        self.assertEqual(s3.get_object_legal_hold(Bucket="holds", Key="evidence")["LegalHold"]["Status"], "ON")
        (self.directory / "main.tf").write_text(text.replace("false", "true"))
        self.terrace("apply", "-auto-approve")
        self.terrace("destroy", "-auto-approve")
        self.assertNotIn("Versions", s3.list_object_versions(Bucket="holds"))

    def test_users_with_credentials_and_groups(self) -> None:
        self.apply("""
            resource "aws_iam_user" "member" { name = "member" }
            resource "aws_iam_user" "forced" {
              name          = "forced"
              force_destroy = true
            }""")
        iam = self.client("iam")
        iam.create_group(GroupName="team")
        for user in ("member", "forced"):
            iam.add_user_to_group(GroupName="team", UserName=user)
        iam.create_access_key(UserName="forced")
        iam.create_login_profile(UserName="forced", Password="only for this test")
        iam.upload_ssh_public_key(UserName="forced", SSHPublicKeyBody=SSH_KEY)
        serial = iam.create_virtual_mfa_device(VirtualMFADeviceName="phone")["VirtualMFADevice"]["SerialNumber"]
        iam.enable_mfa_device(
            UserName="forced", SerialNumber=serial, AuthenticationCode1="123456", AuthenticationCode2="654321"
        )
        self.terrace("destroy", "-auto-approve")
        self.assertEqual(iam.list_users()["Users"], [])
        self.assertEqual(iam.list_virtual_mfa_devices()["VirtualMFADevices"], [])

    def test_a_security_group_that_another_one_names(self) -> None:
        self.apply("""
            resource "aws_security_group" "it" {
              name                   = "named"
              revoke_rules_on_delete = true
              timeouts { delete = "1s" }
            }""")
        ec2 = self.client("ec2")
        (named,) = ec2.describe_security_groups(Filters=[{"Name": "group-name", "Values": ["named"]}])["SecurityGroups"]
        other = ec2.create_security_group(GroupName="other", Description="by hand", VpcId=named["VpcId"])["GroupId"]
        rule = {"IpProtocol": "tcp", "FromPort": 80, "ToPort": 80, "UserIdGroupPairs": [{"GroupId": named["GroupId"]}]}
        ec2.authorize_security_group_egress(GroupId=other, IpPermissions=[rule])
        ec2.authorize_security_group_ingress(
            GroupId=other, IpPermissions=[rule | {"IpRanges": [{"CidrIp": "10.0.0.0/8"}]}]
        )
        self.terrace("destroy", "-auto-approve")
        (left,) = ec2.describe_security_groups(GroupIds=[other])["SecurityGroups"][0]["IpPermissions"]
        self.assertEqual((left["IpRanges"], left["UserIdGroupPairs"]), ([{"CidrIp": "10.0.0.0/8"}], []))

    def test_an_instance_that_was_protected_by_hand(self) -> None:
        ec2 = self.client("ec2")
        self.apply(f"""
            resource "aws_instance" "it" {{
              ami           = "{ec2.describe_images(Owners=["amazon"])["Images"][0]["ImageId"]}"
              instance_type = "t3.micro"
              force_destroy = true
            }}""")
        (instance,) = ec2.describe_instances()["Reservations"][0]["Instances"]
        ec2.modify_instance_attribute(InstanceId=instance["InstanceId"], DisableApiTermination={"Value": True})
        self.terrace("destroy", "-auto-approve", "-refresh=false")
        self.assertEqual(ec2.describe_instances()["Reservations"][0]["Instances"][0]["State"]["Name"], "terminated")


if __name__ == "__main__":
    unittest.main(verbosity=2)
