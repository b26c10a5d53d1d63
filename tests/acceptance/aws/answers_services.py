"""Cases of answers_test.py: identities, keys, queues, logs, certificates, databases."""
import datetime
import functools
import json

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from answers import Case, forgets, keeps, tells

POLICIES = "arn:aws:iam::aws:policy/"


def bounded(mind, _, answer):
    boundary = mind.get("PermissionsBoundary")
    answer["User"].pop("PermissionsBoundary", None)
    if boundary:
        answer["User"]["PermissionsBoundary"] = {"PermissionsBoundaryType": "PermissionsBoundaryPolicy", "PermissionsBoundaryArn": boundary}


def replicated(mind, _, answer):
    answer["ReplicationStatus"] = [{"Region": each["Region"], "KmsKeyId": each["KmsKeyId"], "Status": "InSync"} for each in mind["AddReplicaRegions"]]


def with_subnets(mind, _, answer):
    for group in answer["DBSubnetGroups"]:
        group["Subnets"] = [{"SubnetIdentifier": subnet, "SubnetStatus": "Active"} for subnet in mind["SubnetIds"]]
        group["DBSubnetGroupDescription"] = mind["DBSubnetGroupDescription"]


def reset(mind, asked, _):
    for parameter in asked["Parameters"]:
        mind["Parameters"] = [each for each in mind["Parameters"] if each["ParameterName"] != parameter["ParameterName"]]


def parameters(mind, asked, answer):
    """Those of a group and all others of its family. One that is set to its default counts as the engine's."""
    usual = {"log_connections": "0", "work_mem": "4096"}
    values = usual | {each["ParameterName"]: each["ParameterValue"] for each in mind.get("Parameters", [])}
    every = [{"ParameterName": name, "ParameterValue": value, "ApplyMethod": "immediate",
              "Source": "engine-default" if usual.get(name) == value else "user"} for name, value in values.items()]
    answer["Parameters"] = [each for each in every if asked.get("Source") in (None, each["Source"])]


def modified(mind, asked, _):
    changed = {each["ParameterName"] for each in asked["Parameters"]}
    mind["Parameters"] = [each for each in mind.get("Parameters", []) if each["ParameterName"] not in changed] + asked["Parameters"]


def of_alarm(account):
    return f"""
      metric_query {{
        id          = "load"
        account_id  = "{account}"
        return_data = true

        metric {{
          namespace   = "AWS/EC2"
          metric_name = "CPUUtilization"
          period      = 60
          stat        = "Average"
        }}
      }}"""


def of_mail(mind, _, answer):
    """Nobody confirms it."""
    answer["Certificate"]["Status"] = "PENDING_VALIDATION"
    answer["Certificate"]["DomainValidationOptions"] = [
        each | {"ValidationMethod": mind["ValidationMethod"], "ValidationStatus": "PENDING_VALIDATION", "ValidationEmails": ["admin@example.com"]}
        for each in mind["DomainValidationOptions"]]


AUTHORITY = "arn:aws:acm-pca:us-west-2:123456789012:certificate-authority/0a1b2c3d-0000-0000-0000-000000000000"
SOON = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=30)


def of_authority(mind, _, answer):
    answer["Certificate"].update(Type="PRIVATE", Status="ISSUED", RenewalEligibility="ELIGIBLE", CertificateAuthorityArn=AUTHORITY,
                                 NotBefore=SOON - datetime.timedelta(days=365), NotAfter=SOON + datetime.timedelta(days=mind.get("days", 0)))
    if "days" in mind:
        answer["Certificate"]["RenewalSummary"] = {"RenewalStatus": "SUCCESS", "DomainValidationOptions": [], "UpdatedAt": SOON}


@functools.cache
def pem(name):
    """A certificate for `name` and its key, as arguments."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    certificate = x509.CertificateBuilder(subject, subject, key.public_key(), x509.random_serial_number(), SOON - datetime.timedelta(days=31),
                                          SOON).sign(key, hashes.SHA256())
    secret = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return "".join(f"{argument} = <<EOT\n{text.decode()}EOT\n" for argument, text in (
        ("certificate_body", certificate.public_bytes(serialization.Encoding.PEM)), ("private_key", secret)))


def tagged(mind, asked, _):
    mind["Tags"] = [tag for tag in mind.get("Tags", []) if tag["Key"] not in asked.get("TagKeys", [])] + asked.get("Tags", [])


def routed(policy, number):
    return f"""
      name           = "policy{number}"
      type           = "A"
      ttl            = 60
      records        = ["10.0.0.{number}"]
      set_identifier = "one"

      {policy}"""


def record(policies, number):
    """A record whose routing policy changes."""
    first, second = policies
    return Case("aws_route53_record", body="zone_id = local.zone", import_id=f"{{zone_id}}_policy{number}_A_one",
                steps=[(routed(first[0], number), {"ChangeResourceRecordSets": {"ChangeBatch": {"Changes": [{"Action": "CREATE",
                    "ResourceRecordSet": first[1]}]}}}),
                       (routed(second[0], number), {"ChangeResourceRecordSets": {"ChangeBatch": {"Changes": [{"Action": "UPSERT",
                           "ResourceRecordSet": second[1]}]}}})],
                rules={"ChangeResourceRecordSets": lambda mind, asked, _: mind.update(Set=asked["ChangeBatch"]["Changes"][0]["ResourceRecordSet"]),
                       "ListResourceRecordSets": lambda mind, _, answer: answer.update(ResourceRecordSets=[
                           each for each in answer["ResourceRecordSets"] if each.get("SetIdentifier") != "one"] + [mind["Set"]])},
                not_told=("allow_overwrite",))


COLLECTION = "0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0"  # of address blocks


def policy(block, **arguments):
    return f"{block}_routing_policy {{\n" + "\n".join(f"{name} = {json.dumps(value)}" for name, value in arguments.items()) + "\n}"


DATABASE = """
  engine              = "postgres"
  allocated_storage   = 100
  username            = "admin_of_it"
  apply_immediately   = true
  skip_final_snapshot = true"""


def tuned(size, port, zones, exports, days):
    return f"""
      instance_class                        = "{size}"
      port                                  = {port}
      multi_az                              = {zones}
      iops                                  = {port}
      storage_type                          = "io1"
      enabled_cloudwatch_logs_exports       = {json.dumps(exports)}
      performance_insights_enabled          = true
      performance_insights_retention_period = {days}
      iam_database_authentication_enabled   = {zones}
      auto_minor_version_upgrade            = {zones}
      publicly_accessible                   = false
      copy_tags_to_snapshot                 = {zones}
      monitoring_interval                   = {60 if zones == "true" else 0}
      monitoring_role_arn                   = local.role
      backup_retention_period               = {days}
      ca_cert_identifier                    = "rds-ca-rsa{2048 if zones == "true" else 4096}-g1"
      max_allocated_storage                 = {port}
      password                              = "not-for-{size}" """


RENAMED = {"EnablePerformanceInsights": "PerformanceInsightsEnabled", "EnableIAMDatabaseAuthentication": "IAMDatabaseAuthenticationEnabled",
           "EnableCustomerOwnedIp": "CustomerOwnedIpEnabled", "EnableCloudwatchLogsExports": "EnabledCloudwatchLogsExports", "DBName": "DBName",
           "TargetDBInstanceIdentifier": "DBInstanceIdentifier"}
ENCLOSED = {"DBParameterGroupName": "DBParameterGroups", "OptionGroupName": "OptionGroupMemberships"}


def stores(mind, asked, answer):
    """An instance as RDS tells it after a request that made or changed it."""
    one = mind.setdefault("DBInstance", {"DbiResourceId": "db-ONE", "DBInstanceStatus": "available", "Engine": "postgres", "EngineVersion": "16.3", "DBName": "app",
                                         "DBInstanceArn": "arn:aws:rds:us-west-2:123456789012:db:one", "TagList": [], "MasterUsername": "admin",
                                         "Endpoint": {"Address": "one.example.com", "Port": 5432}, "AllocatedStorage": 20})
    one.update({RENAMED.get(name, name): value for name, value in asked.items()})
    one.update({list: [{name: asked[name]}] for name, list in ENCLOSED.items() if name in asked})
    if "Port" in asked or "DBPortNumber" in asked:
        one["Endpoint"] = {"Address": "one.example.com", "Port": asked.get("Port", asked.get("DBPortNumber"))}
    change = asked.get("CloudwatchLogsExportConfiguration", {})
    exports = {*one.get("EnabledCloudwatchLogsExports", []), *change.get("EnableLogTypes", [])} - {*change.get("DisableLogTypes", [])}
    one["EnabledCloudwatchLogsExports"] = sorted(exports)
    if asked.get("ManageMasterUserPassword"):
        one["MasterUserSecret"] = {"SecretArn": "arn:secret", "SecretStatus": "active", "KmsKeyId": asked.get("MasterUserSecretKmsKeyId", "")}
    answer["DBInstance"] = one


def replicates(mind, asked, answer):
    stores(mind, asked | {"ReadReplicaSourceDBInstanceIdentifier": asked["SourceDBInstanceIdentifier"].split(":")[-1]}, answer)


def promotes(mind, asked, answer):
    stores(mind, asked, answer)
    del mind["DBInstance"]["ReadReplicaSourceDBInstanceIdentifier"]


MAKING = "CreateDBInstance RestoreDBInstanceFromDBSnapshot RestoreDBInstanceToPointInTime RestoreDBInstanceFromS3 ModifyDBInstance"
DATABASES = {"lacking": MAKING + " CreateDBInstanceReadReplica PromoteReadReplica DeleteDBInstance DescribeDBInstances", "import_id": "{identifier}",
             "not_told": ("apply_immediately", "skip_final_snapshot", "password", "latest_restorable_time", "snapshot_identifier", "backup_target",
                          "restore_to_point_in_time", "s3_import", "allow_major_version_upgrade", "upgrade_storage_config",
                          "final_snapshot_identifier",
                          "password_wo_version", "delete_automated_backups", "identifier_prefix", "replica_mode",
                          "domain", "domain_auth_secret_arn", "domain_dns_ips", "domain_fqdn", "domain_iam_role_name", "domain_ou", "engine_version"),
             "rules": {MAKING: stores, "CreateDBInstanceReadReplica": replicates, "PromoteReadReplica": promotes,
                       "DeleteDBInstance": forgets("DBInstance"),
                       "DescribeDBInstances": lambda mind, _, answer: answer.update(DBInstances=[mind["DBInstance"]] if "DBInstance" in mind else [])}}
FIRST = "arn:aws:rds:us-west-2:123456789012:db:first"
MADE_FROM = 'identifier = "made"\ninstance_class = "db.t3.micro"\nskip_final_snapshot = true\npassword = "not-for-long"'


def settled(version, kind, throughput, insights):
    return f"""
      engine_version                  = "{version}"
      allow_major_version_upgrade     = true
      license_model                   = "{kind}"
      parameter_group_name            = "{kind}"
      option_group_name               = "{kind}"
      network_type                    = "{"IPV4" if kind == "one" else "DUAL"}"
      storage_type                    = "gp3"
      storage_throughput              = {throughput}
      dedicated_log_volume            = true
      database_insights_mode          = "{insights}"
      engine_lifecycle_support        = "open-source-rds-extended-support-disabled"
      customer_owned_ip_enabled       = false
      domain_fqdn                     = "{kind}.example.com"
      domain_ou                       = "OU={kind}"
      domain_auth_secret_arn          = "arn:aws:secretsmanager:us-west-2:123456789012:secret:{kind}"
      domain_dns_ips                  = ["10.0.0.1", "10.0.0.2"]"""


ANY_LOG = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "logs:PutLogEvents", "Resource": "*"}]})


def mounting(action):
    statement = {"Action": f"elasticfilesystem:{action}", "Effect": "Allow", "Principal": {"AWS": "*"}}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]}, separators=(",", ":"))


TRAIL = ("CloudWatchLogsLogGroupArn", "CloudWatchLogsRoleArn", "KmsKeyId", "SnsTopicName", "IsOrganizationTrail")


def told(name, everybody):
    return f"""
      cloud_watch_logs_group_arn = "arn:aws:logs:us-west-2:123456789012:log-group:{name}"
      cloud_watch_logs_role_arn  = local.role
      kms_key_id                 = local.key
      sns_topic_name             = "{name}"
      is_organization_trail      = {everybody}"""


def careful(throughput, protection, lifecycle):
    return f'provisioned_throughput_in_mibps = {throughput}\nprotection {{\nreplication_overwrite = "{protection}"\n}}\n{lifecycle}'


def held(until, hold):
    return f'object_lock_mode = "GOVERNANCE"\nobject_lock_retain_until_date = "{until}"\nobject_lock_legal_hold_status = "{hold}"'


def lifecycle(name, rule):
    return f'rule {{\nid = "{name}"\nstatus = "Enabled"\n{rule}\n}}'


RULES = {
    "old": 'prefix = "old/"\nexpiration {\ndays = 3\n}',
    "large": "filter {\nobject_size_greater_than = 1000\n}\nexpiration {\ndate = \"2040-01-01T00:00:00Z\"\n}",
    "small": "filter {\nobject_size_less_than = 500\n}\nexpiration {\nexpired_object_delete_marker = true\n}",
    "tagged": 'filter {\ntag {\nkey = "Team"\nvalue = "build"\n}\n}\ntransition {\ndate = "2040-01-01T00:00:00Z"\nstorage_class = "GLACIER"\n}',
    "between": """
      filter {
        and {
          prefix                   = "logs/"
          object_size_greater_than = 1000
          object_size_less_than    = 5000
        }
      }

      noncurrent_version_expiration {
        newer_noncurrent_versions = 3
        noncurrent_days           = 30
      }

      noncurrent_version_transition {
        newer_noncurrent_versions = 2
        noncurrent_days           = 10
        storage_class             = "GLACIER"
      }""",
}
GREAT = """
  filter {
    and {
      prefix                   = "logs/"
      object_size_greater_than = 1000
    }
  }

  expiration {
    days = 3
  }"""
COST = {"Key": "Cost", "Value": "7"}


def granted(mind, _, answer):
    """What a ready-made list grants to a group, and what AWS has added to it for the logs of CloudFront."""
    group, permissions = {"public-read-write": ("global/AllUsers", ("READ", "WRITE")),
                          "log-delivery-write": ("s3/LogDelivery", ("WRITE", "READ_ACP"))}[mind["ACL"]]
    grantee = {"Type": "Group", "URI": f"http://acs.amazonaws.com/groups/{group}"}
    answer.update(Owner={"ID": "own"}, Grants=[{"Grantee": {"Type": "CanonicalUser", "ID": "awslogsdelivery"}, "Permission": "FULL_CONTROL"}] + [
        {"Grantee": grantee, "Permission": permission} for permission in permissions])


def charged(mind, _, answer):
    """Another system has put a tag beside ours."""
    answer["TagSet"] = [COST] + [tag for tag in mind.get("TagSet", []) if tag != COST]


def own_policy(name, attached):
    return f"""
      managed_policy_arns = ["{POLICIES}{attached}"]

      inline_policy {{
        name   = "{name}"
        policy = {json.dumps(ANY_LOG)}
      }}"""


CASES = {
    "a user keeps within a boundary": Case(
        "aws_iam_user", body='name = "bounded"',
        steps=[(f'permissions_boundary = "{POLICIES}ReadOnlyAccess"', {"CreateUser": {"PermissionsBoundary": POLICIES + "ReadOnlyAccess"}}),
               (f'permissions_boundary = "{POLICIES}PowerUserAccess"',
                {"PutUserPermissionsBoundary": {"UserName": "bounded", "PermissionsBoundary": POLICIES + "PowerUserAccess"}}),
               ("", {"DeleteUserPermissionsBoundary": {"UserName": "bounded"}})],
        lacking="PutUserPermissionsBoundary DeleteUserPermissionsBoundary",
        rules={"CreateUser PutUserPermissionsBoundary": keeps("PermissionsBoundary"), "DeleteUserPermissionsBoundary": forgets("PermissionsBoundary"),
               "GetUser": bounded}),
    "a user moves with its tags": Case(
        "aws_iam_user", body='tags = { Team = "build" }',
        steps=[('name = "mover"', {}),
               ('name = "moved"\npath = "/ops/"', {"UpdateUser": {"UserName": "mover", "NewUserName": "moved", "NewPath": "/ops/"}})],
        rules={"CreateUser": keeps("Tags"), "GetUser": tells("User", "Tags")}),
    "a group moves": Case(
        "aws_iam_group", body='name = "moving"', lacking="UpdateGroup",
        steps=[('path = "/people/"', {"CreateGroup": {"GroupName": "moving", "Path": "/people/"}}),
               ('path = "/machines/"', {"UpdateGroup": {"GroupName": "moving", "NewGroupName": None, "NewPath": "/machines/"}})],
        rules={"CreateGroup": keeps("Path"), "UpdateGroup": lambda mind, asked, _: mind.update(Path=asked["NewPath"]),
               "ListGroups": tells("Groups", "Path")}),
    "other clients know an issuer of tokens": Case(
        "aws_iam_openid_connect_provider", body='url = "https://tokens.example.com"',
        steps=[('client_id_list = ["web", "phone"]', {"CreateOpenIDConnectProvider": {"Url": "https://tokens.example.com", "ThumbprintList": None}}),
               ('client_id_list = ["web", "desk"]', {"AddClientIDToOpenIDConnectProvider": {"ClientID": "desk"},
                                                     "RemoveClientIDFromOpenIDConnectProvider": {"ClientID": "phone"}})],
        lacking="AddClientIDToOpenIDConnectProvider RemoveClientIDFromOpenIDConnectProvider",
        rules={"CreateOpenIDConnectProvider": keeps("ClientIDList"), "GetOpenIDConnectProvider": tells("", "ClientIDList"),
               "AddClientIDToOpenIDConnectProvider": lambda mind, asked, _: mind["ClientIDList"].append(asked["ClientID"]),
               "RemoveClientIDFromOpenIDConnectProvider": lambda mind, asked, _: mind["ClientIDList"].remove(asked["ClientID"])}),
    "a trail looks for what is unusual": Case(
        "aws_cloudtrail", body='name = "unusual"\ns3_bucket_name = local.bucket',
        steps=[("", {}),
               ('insight_selector {\ninsight_type = "ApiCallRateInsight"\n}',
                {"PutInsightSelectors": {"InsightSelectors": [{"InsightType": "ApiCallRateInsight"}]}}),
               ('insight_selector {\ninsight_type = "ApiErrorRateInsight"\n}',
                {"PutInsightSelectors": {"InsightSelectors": [{"InsightType": "ApiErrorRateInsight"}]}}),
               ("", {"PutInsightSelectors": {"InsightSelectors": []}})],
        lacking="PutInsightSelectors GetInsightSelectors",
        rules={"PutInsightSelectors": keeps("InsightSelectors"), "GetInsightSelectors": tells("", "InsightSelectors"),
               "DescribeTrails": lambda mind, _, answer: [trail.update(HasInsightSelectors=bool(mind.get("InsightSelectors")))
                                                          for trail in answer["trailList"]]}),
    "a queue says whose dead letters it takes": Case(
        "aws_sqs_queue", body='name = "dead"',
        steps=[('redrive_allow_policy = jsonencode({ redrivePermission = "denyAll" })',
                {"CreateQueue": {"Attributes": {"RedriveAllowPolicy": '{"redrivePermission":"denyAll"}'}}}),
               ('redrive_allow_policy = jsonencode({ redrivePermission = "allowAll" })',
                {"SetQueueAttributes": {"Attributes": {"RedriveAllowPolicy": '{"redrivePermission":"allowAll"}'}}})],
        rules={"CreateQueue SetQueueAttributes": keeps("RedriveAllowPolicy", at="Attributes"),
               "GetQueueAttributes": tells("Attributes", "RedriveAllowPolicy")}),
    "an alarm watches another account": Case(
        "aws_cloudwatch_metric_alarm",
        body='alarm_name = "load"\ncomparison_operator = "GreaterThanThreshold"\nevaluation_periods = 1\nthreshold = 80',
        steps=[(of_alarm("111111111111"), {"PutMetricAlarm": {"Metrics": [{"Id": "load", "AccountId": "111111111111"}]}}),
               (of_alarm("222222222222"), {"PutMetricAlarm": {"Metrics": [{"Id": "load", "AccountId": "222222222222"}]}})],
        rules={"PutMetricAlarm": keeps("Metrics"), "DescribeAlarms": tells("MetricAlarms", "Metrics")}),
    "logs are protected from deletion": Case(
        "aws_cloudwatch_log_group", body='name = "audit"',
        steps=[("deletion_protection_enabled = true", {"CreateLogGroup": {"deletionProtectionEnabled": True}}),
               ("deletion_protection_enabled = false",
                {"PutLogGroupDeletionProtection": {"logGroupIdentifier": "audit", "deletionProtectionEnabled": False}})],
        lacking="PutLogGroupDeletionProtection",
        rules={"CreateLogGroup PutLogGroupDeletionProtection": keeps("deletionProtectionEnabled"),
               "DescribeLogGroups": tells("logGroups", "deletionProtectionEnabled")}),
    "a replica has a key of its own": Case(
        "aws_secretsmanager_secret", body='name = "copied"\nrecovery_window_in_days = 0',
        steps=[('replica {\nregion = "us-east-1"\nkms_key_id = "alias/one"\n}',
                {"CreateSecret": {"AddReplicaRegions": [{"Region": "us-east-1", "KmsKeyId": "alias/one"}]}}),
               ('replica {\nregion = "us-east-1"\nkms_key_id = "alias/other"\n}',
                {"RemoveRegionsFromReplication": {"RemoveReplicaRegions": ["us-east-1"]},
                 "ReplicateSecretToRegions": {"AddReplicaRegions": [{"Region": "us-east-1", "KmsKeyId": "alias/other"}]}})],
        rules={"CreateSecret ReplicateSecretToRegions": keeps("AddReplicaRegions"), "DescribeSecret": replicated},
        not_told=("recovery_window_in_days",)),
    "a key lives in a store of CloudHSM": Case(
        "aws_kms_key", steps=[('custom_key_store_id = "cks-1234567890abcdef0"',
                               {"CreateKey": {"CustomKeyStoreId": "cks-1234567890abcdef0", "Origin": "AWS_CLOUDHSM"}})],
        rules={"CreateKey": keeps("CustomKeyStoreId"), "DescribeKey": tells("KeyMetadata", "CustomKeyStoreId")}),
    "a key lives in a store outside of AWS": Case(
        "aws_kms_key", steps=[('custom_key_store_id = "cks-1234567890abcdef0"\nxks_key_id = "outside"',
                               {"CreateKey": {"XksKeyId": "outside", "Origin": "EXTERNAL_KEY_STORE"}})],
        rules={"CreateKey": keeps("CustomKeyStoreId"), "DescribeKey": lambda mind, _, answer: answer["KeyMetadata"].update(
            CustomKeyStoreId=mind["CustomKeyStoreId"], XksKeyConfiguration={"Id": "outside"})}),
    "databases move to other subnets": Case(
        "aws_db_subnet_group", body='name = "data"',
        steps=[("subnet_ids = [local.subnet_a, local.subnet_b]", {"CreateDBSubnetGroup": {"SubnetIds": ["@subnet_a", "@subnet_b"]}}),
               ('subnet_ids = [local.subnet_b, local.subnet_c]\ndescription = "Elsewhere"',
                {"ModifyDBSubnetGroup": {"DBSubnetGroupName": "data", "DBSubnetGroupDescription": "Elsewhere",
                                         "SubnetIds": ["@subnet_b", "@subnet_c"]}})],
        lacking="ModifyDBSubnetGroup",
        rules={"CreateDBSubnetGroup ModifyDBSubnetGroup": keeps("SubnetIds", "DBSubnetGroupDescription"), "DescribeDBSubnetGroups": with_subnets}),
    "a database's parameters go back to what they were": Case(
        "aws_db_parameter_group", body='name = "settings"\nfamily = "postgres16"',
        steps=[('parameter {\nname = "log_min_duration_statement"\nvalue = "500"\n}\nparameter {\nname = "log_connections"\nvalue = "0"\n}', {}),
               ('parameter {\nname = "log_connections"\nvalue = "0"\n}',
                {"ResetDBParameterGroup": {"DBParameterGroupName": "settings", "Parameters": [{"ParameterName": "log_min_duration_statement"}]}})],
        lacking="ModifyDBParameterGroup ResetDBParameterGroup",
        rules={"ModifyDBParameterGroup": modified, "ResetDBParameterGroup": reset,
               "DescribeDBParameters": parameters}, not_told=("parameter",)),
    "a certificate changes its options": Case(
        "aws_acm_certificate", body='domain_name = "ci.example.com"\nvalidation_method = "DNS"',
        steps=[('options {\ncertificate_transparency_logging_preference = "ENABLED"\n}',
                {"RequestCertificate": {"Options": {"CertificateTransparencyLoggingPreference": "ENABLED"}}}),
               ('options {\ncertificate_transparency_logging_preference = "DISABLED"\n}',
                {"UpdateCertificateOptions": {"Options": {"CertificateTransparencyLoggingPreference": "DISABLED"}}})],
        lacking="UpdateCertificateOptions",
        rules={"RequestCertificate UpdateCertificateOptions": keeps("Options"), "DescribeCertificate": tells("Certificate", "Options")},
        not_told=("status",)),  # it may be issued in the meantime
    "a certificate is confirmed by mail": Case(
        "aws_acm_certificate",
        steps=[('domain_name = "ci.example.com"\nvalidation_method = "EMAIL"\n'
                'validation_option {\ndomain_name = "ci.example.com"\nvalidation_domain = "example.com"\n}',
                {"RequestCertificate": {"ValidationMethod": "EMAIL", "DomainValidationOptions": [
                    {"DomainName": "ci.example.com", "ValidationDomain": "example.com"}]}})],
        rules={"RequestCertificate": keeps("DomainValidationOptions", "ValidationMethod"), "DescribeCertificate": of_mail},
        shows={"validation_method": "EMAIL", "validation_emails": ["admin@example.com"], "domain_validation_options": []},
        not_told=("validation_option", "options")),
    "a certificate of one's own authority is renewed early": Case(
        "aws_acm_certificate", body=f'domain_name = "ci.example.com"\ncertificate_authority_arn = "{AUTHORITY}"',
        steps=[("", {"RequestCertificate": {"CertificateAuthorityArn": AUTHORITY}}),
               ('early_renewal_duration = "P60D"', {"RenewCertificate": {}})],
        lacking="RenewCertificate",
        rules={"RenewCertificate": lambda mind, *_: mind.update(days=365), "DescribeCertificate": of_authority},
        shows={"pending_renewal": False}, not_told=("early_renewal_duration", "options")),
    "a certificate is imported over the one before": Case(
        "aws_acm_certificate", body='tags = { Team = "build" }',
        steps=[(pem("one.example.com"), {"ImportCertificate": {"CertificateArn": None}}),
               (pem("two.example.com"), {"ImportCertificate": {"Tags": None}})],
        rules={"ImportCertificate": lambda mind, asked, _: "Tags" in asked and mind.update(Tags=asked["Tags"]),
               "ListTagsForCertificate": tells("", "Tags")},
        not_told=("certificate_body", "private_key")),
    "a server's certificate moves and is tagged": Case(
        "aws_iam_server_certificate", body=f'name = "site"\n{pem("site.example.com")}', import_id="{name}", not_told=("private_key",),
        steps=[('tags = { Team = "build" }', {"UploadServerCertificate": {"Path": "/", "Tags": [{"Key": "Team", "Value": "build"}]}}),
               ('path = "/cloudfront/"\ntags = { Site = "www" }',
                {"UpdateServerCertificate": {"ServerCertificateName": "site", "NewPath": "/cloudfront/"},
                 "TagServerCertificate": {"Tags": [{"Key": "Site", "Value": "www"}]}, "UntagServerCertificate": {"TagKeys": ["Team"]}})]),
    "a file system lets some in": Case(
        "aws_efs_file_system_policy", body="file_system_id = aws_efs_file_system.main.id", beside='resource "aws_efs_file_system" "main" {\n}',
        steps=[(f"policy = {json.dumps(mounting('ClientMount'))}", {"PutFileSystemPolicy": {"BypassPolicyLockoutSafetyCheck": False}}),
               (f"policy = {json.dumps(mounting('ClientWrite'))}\nbypass_policy_lockout_safety_check = true",
                {"PutFileSystemPolicy": {"BypassPolicyLockoutSafetyCheck": True, "Policy": mounting("ClientWrite")}})],
        lacking="DeleteFileSystemPolicy", not_told=("bypass_policy_lockout_safety_check",), removed={"DeleteFileSystemPolicy": {}}),
    "a file system is saved until it is said not to be": Case(
        "aws_efs_backup_policy", body="file_system_id = aws_efs_file_system.main.id", beside='resource "aws_efs_file_system" "main" {\n}',
        steps=[('backup_policy {\nstatus = "ENABLED"\n}', {"PutBackupPolicy": {"BackupPolicy": {"Status": "ENABLED"}}}),
               ('backup_policy {\nstatus = "DISABLED"\n}', {"PutBackupPolicy": {"BackupPolicy": {"Status": "DISABLED"}}}),
               ('backup_policy {\nstatus = "ENABLED"\n}', {})],
        lacking="PutBackupPolicy DescribeBackupPolicy", removed={"PutBackupPolicy": {"BackupPolicy": {"Status": "DISABLED"}}},
        rules={"PutBackupPolicy": keeps("BackupPolicy"), "DescribeBackupPolicy": tells("", "BackupPolicy")}),
    "a database changes what it can": Case(
        "aws_db_instance", body='identifier = "tuned"' + DATABASE,
        steps=[(tuned("db.m5.large", 5433, "true", ["postgresql"], 7),
                {"CreateDBInstance": {"Port": 5433, "MultiAZ": True, "Iops": 5433, "StorageType": "io1",
                                      "EnableCloudwatchLogsExports": ["postgresql"],
                                      "EnableIAMDatabaseAuthentication": True, "MonitoringInterval": 60,
                                      "CACertificateIdentifier": "rds-ca-rsa2048-g1"}}),
               (tuned("db.m5.xlarge", 5434, "false", ["upgrade"], 31),
                {"ModifyDBInstance": {"DBPortNumber": 5434, "MultiAZ": False, "Iops": 5434, "DBInstanceClass": "db.m5.xlarge",
                                      "ApplyImmediately": True,
                                      "EnableIAMDatabaseAuthentication": False, "AutoMinorVersionUpgrade": False, "MonitoringInterval": 0,
                                      "MasterUserPassword": "not-for-db.m5.xlarge", "BackupRetentionPeriod": 31,
                                      "CloudwatchLogsExportConfiguration": {"EnableLogTypes": ["upgrade"], "DisableLogTypes": ["postgresql"]}}})],
        **DATABASES),
    "a database changes what few change": Case(
        "aws_db_instance", body="""
          identifier_prefix               = "few-"
          availability_zone               = "us-west-2a"
          backup_target                   = "region"
          character_set_name              = "AL32UTF8"
          custom_iam_instance_profile     = "AWSRDSCustom"
          nchar_character_set_name        = "AL16UTF16"
          timezone                        = "UTC"
          storage_encrypted               = true
          kms_key_id                      = local.key
          performance_insights_enabled    = true
          performance_insights_kms_key_id = local.key
          manage_master_user_password     = true
          master_user_secret_kms_key_id   = local.key
          instance_class                  = "db.m5.large\"""" + DATABASE,
        steps=[(settled("15.4", "one", 500, "standard"),
                {"CreateDBInstance": {"AvailabilityZone": "us-west-2a", "CharacterSetName": "AL32UTF8", "Timezone": "UTC", "KmsKeyId": "@key",
                                      "PerformanceInsightsKMSKeyId": "@key", "ManageMasterUserPassword": True, "MasterUserSecretKmsKeyId": "@key",
                                      "LicenseModel": "one", "DBParameterGroupName": "one", "DomainFqdn": "one.example.com"}}),
               (settled("16.3", "other", 600, "advanced"),
                {"ModifyDBInstance": {"EngineVersion": "16.3", "AllowMajorVersionUpgrade": True, "LicenseModel": "other",
                                      "EnablePerformanceInsights": True, "PerformanceInsightsKMSKeyId": "@key",
                                      "DBParameterGroupName": "other",
                                      "OptionGroupName": "other", "NetworkType": "DUAL", "StorageThroughput": 600, "DatabaseInsightsMode": "advanced",
                                      "DomainFqdn": "other.example.com"}})], **DATABASES),
    "a database moves to other storage": Case(
        "aws_db_instance", body='identifier = "moving"\ninstance_class = "db.m5.large"\npassword = "not-for-long"\n'
                                'domain = "d-0123456789"\ndomain_iam_role_name = "role"' + DATABASE,
        steps=[('storage_type = "io1"\niops = 3000', {}),
               ('storage_type = "gp3"', {"ModifyDBInstance": {"StorageType": "gp3", "AllocatedStorage": 100, "Iops": None}})], **DATABASES),
    "a database leaves a last snapshot": Case(
        "aws_db_instance", steps=[("""
          identifier                = "last"
          engine                    = "postgres"
          instance_class            = "db.t3.micro"
          allocated_storage         = 20
          username                  = "admin_of_it"
          password_wo               = "only-written"
          password_wo_version       = 1
          delete_automated_backups  = false
          max_allocated_storage     = 0
          final_snapshot_identifier = "the-last\"""", {"CreateDBInstance": {"MasterUserPassword": "only-written", "BackupRetentionPeriod": 0,
                                                                            "MaxAllocatedStorage": None}})],
        removed={"DeleteDBInstance": {"FinalDBSnapshotIdentifier": "the-last", "SkipFinalSnapshot": False, "DeleteAutomatedBackups": False}},
        **DATABASES),
    "a database is made of a snapshot": Case(
        "aws_db_instance", body=MADE_FROM + '\nengine = "postgres"\ndb_name = "app"\nmax_allocated_storage = 0',
        steps=[('snapshot_identifier = "yesterday"\nupgrade_storage_config = true', {
            "RestoreDBInstanceFromDBSnapshot": {"DBSnapshotIdentifier": "yesterday", "DBInstanceIdentifier": "made", "DBName": None},
            "ModifyDBInstance": {"MasterUserPassword": "not-for-long", "ApplyImmediately": True, "MaxAllocatedStorage": None}})], **DATABASES),
    "a database is made as another one was": Case(
        "aws_db_instance", body=MADE_FROM, steps=[("""
          restore_to_point_in_time {
            source_db_instance_identifier            = "other"
            restore_time                             = "2030-01-01T00:00:00Z"
          }""", {"RestoreDBInstanceToPointInTime": {"SourceDBInstanceIdentifier": "other", "TargetDBInstanceIdentifier": "made"}})], **DATABASES),
    "a database is made as one that is gone was": Case(
        "aws_db_instance", body=MADE_FROM, steps=[("""
          restore_to_point_in_time {
            source_dbi_resource_id                   = "db-GONE"
            source_db_instance_automated_backups_arn = "arn:aws:rds:us-west-2:123456789012:auto-backup:ab-1"
            use_latest_restorable_time               = true
          }""", {"RestoreDBInstanceToPointInTime": {"SourceDbiResourceId": "db-GONE", "UseLatestRestorableTime": True}})], **DATABASES),
    "a database is made of files": Case(
        "aws_db_instance", body=MADE_FROM + '\nengine = "mysql"\nusername = "admin"\nallocated_storage = 20', steps=[("""
          s3_import {
            bucket_name           = local.bucket
            bucket_prefix         = "backups"
            ingestion_role        = local.role
            source_engine         = "mysql"
            source_engine_version = "8.0"
          }""", {"RestoreDBInstanceFromS3": {"S3BucketName": "@bucket", "S3Prefix": "backups", "S3IngestionRoleArn": "@role",
                                             "SourceEngineVersion": "8.0",
                                             "MasterUserPassword": "not-for-long"}})], **DATABASES),
    "a replica becomes a database of its own": Case(
        "aws_db_instance", body='identifier = "made"\ninstance_class = "db.t3.micro"\nskip_final_snapshot = true',
        steps=[(f'replicate_source_db = "{FIRST}"\nreplica_mode = "open-read-only"',
                {"CreateDBInstanceReadReplica": {"SourceDBInstanceIdentifier": FIRST, "ReplicaMode": "open-read-only"}}),
               ('replicate_source_db = "first"\nreplica_mode = "open-read-only"', {}),
               ("backup_retention_period = 7", {"PromoteReadReplica": {"DBInstanceIdentifier": "made", "BackupRetentionPeriod": 7}})], **DATABASES),
    "a record is weighted": record([(policy("weighted", weight=10), {"Weight": 10}), (policy("weighted", weight=0), {"Weight": 0})], 1),
    "a record fails over": record([(policy("failover", type="PRIMARY"), {"Failover": "PRIMARY"}),
                                   (policy("failover", type="SECONDARY"), {"Failover": "SECONDARY"})], 2),
    "a record answers from nearby": record([(policy("latency", region="us-west-2"), {"Region": "us-west-2"}),
                                            (policy("latency", region="eu-west-1"), {"Region": "eu-west-1"})], 3),
    "a record answers a country": record([(policy("geolocation", country="US", subdivision="OR"),
                                           {"GeoLocation": {"CountryCode": "US", "SubdivisionCode": "OR"}}),
                                          (policy("geolocation", continent="EU"), {"GeoLocation": {"ContinentCode": "EU"}})], 4),
    "a record is one of several": record([("multivalue_answer_routing_policy = true", {"MultiValueAnswer": True}),
                                          ('multivalue_answer_routing_policy = true\nhealth_check_id = "abcdef11-2222-3333-4444-555555fedcba"',
                                           {"HealthCheckId": "abcdef11-2222-3333-4444-555555fedcba"})], 5),
    "a record answers from around": record([
        ('geoproximity_routing_policy {\naws_region = "us-west-2"\nbias = 10\n}', {"GeoProximityLocation": {"AWSRegion": "us-west-2", "Bias": 10}}),
        ('geoproximity_routing_policy {\ncoordinates {\nlatitude = "49.22"\nlongitude = "-74.01"\n}\n}',
         {"GeoProximityLocation": {"Coordinates": {"Latitude": "49.22", "Longitude": "-74.01"}}})], 6),
    "a trail tells others": Case(
        "aws_cloudtrail", body='name = "telling"\ns3_bucket_name = local.bucket',
        steps=[(told("one", "true"), {"CreateTrail": {"CloudWatchLogsLogGroupArn": "arn:aws:logs:us-west-2:123456789012:log-group:one", "CloudWatchLogsRoleArn": "@role",
                                                      "KmsKeyId": "@key",
                                                      "SnsTopicName": "one", "IsOrganizationTrail": True}}),
               (told("other", "false"), {"UpdateTrail": {"CloudWatchLogsLogGroupArn": "arn:aws:logs:us-west-2:123456789012:log-group:other", "SnsTopicName": "other",
                                                         "IsOrganizationTrail": False}}),
               ("", {"UpdateTrail": {"CloudWatchLogsLogGroupArn": "", "CloudWatchLogsRoleArn": "", "KmsKeyId": "", "SnsTopicName": ""}})],
        spares={"CreateTrail UpdateTrail": lambda asked: asked.pop("SnsTopicName", None)},
        rules={"CreateTrail UpdateTrail": keeps(*TRAIL), "DescribeTrails": tells("trailList", *TRAIL)}),
    "a trail records what is chosen": Case(
        "aws_cloudtrail", body='name = "choosing"\ns3_bucket_name = local.bucket',
        steps=[('event_selector {\nexclude_management_event_sources = ["kms.amazonaws.com"]\n}',
                {"PutEventSelectors": {"EventSelectors": [{"ExcludeManagementEventSources": ["kms.amazonaws.com"]}]}}),
               ("""
          advanced_event_selector {
            name = "objects"

            field_selector {
              field  = "eventCategory"
              equals = ["Data"]
            }

            field_selector {
              field           = "resources.ARN"
              starts_with     = ["arn:aws:s3:::a"]
              not_starts_with = ["arn:aws:s3:::ab"]
              ends_with       = ["/"]
              not_ends_with   = ["x/"]
              not_equals      = ["arn:aws:s3:::a/"]
            }
          }""", {"PutEventSelectors": {"AdvancedEventSelectors": [{"Name": "objects"}]}})]),
    "a file system that bursts has no throughput of its own": Case(
        "aws_efs_file_system", steps=[("provisioned_throughput_in_mibps = 0",
                                       {"CreateFileSystem": {"ThroughputMode": "bursting", "ProvisionedThroughputInMibps": None}})]),
    "a zone goes with all that is in it": Case(
        "aws_route53_zone", steps=[('name = "full.example.com"\nforce_destroy = true', {})], not_told=("force_destroy",),
        lacking="ChangeResourceRecordSets ListResourceRecordSets",
        rules={"ListResourceRecordSets": lambda _, __, answer: answer.update(ResourceRecordSets=[
            {"Name": f"{name}.full.example.com.", "Type": "A", "TTL": 60, "ResourceRecords": [{"Value": "10.0.0.1"}]} for name in "ab"],
            IsTruncated=False, MaxItems=300)},
        removed={"ChangeResourceRecordSets": {"ChangeBatch": {"Changes": [
            {"Action": "DELETE", "ResourceRecordSet": {"Name": f"{name}.full.example.com."}} for name in "ab"]}}}),
    "a file system is fast and careful": Case(
        "aws_efs_file_system", body='throughput_mode = "provisioned"\nencrypted = true\nkms_key_id = local.key\navailability_zone_name = "us-west-2a"',
        steps=[(careful(64, "ENABLED", 'lifecycle_policy {\ntransition_to_archive = "AFTER_90_DAYS"\n}'),
                {"CreateFileSystem": {"ProvisionedThroughputInMibps": 64, "KmsKeyId": "@key", "AvailabilityZoneName": "us-west-2a"},
                 "UpdateFileSystemProtection": {"ReplicationOverwriteProtection": "ENABLED"},
                 "PutLifecycleConfiguration": {"LifecyclePolicies": [{"TransitionToArchive": "AFTER_90_DAYS"}]}}),
               (careful(128, "DISABLED", 'lifecycle_policy {\ntransition_to_primary_storage_class = "AFTER_1_ACCESS"\n}'),
                {"UpdateFileSystem": {"ThroughputMode": "provisioned", "ProvisionedThroughputInMibps": 128},
                 "UpdateFileSystemProtection": {"ReplicationOverwriteProtection": "DISABLED"},
                 "PutLifecycleConfiguration": {"LifecyclePolicies": [{"TransitionToPrimaryStorageClass": "AFTER_1_ACCESS"}]}})],
        lacking="UpdateFileSystem UpdateFileSystemProtection PutLifecycleConfiguration DescribeLifecycleConfiguration",
        rules={"CreateFileSystem UpdateFileSystem": keeps("ThroughputMode", "ProvisionedThroughputInMibps"),
               "UpdateFileSystemProtection": lambda mind, asked, _: mind.update(FileSystemProtection=asked),
               "PutLifecycleConfiguration": keeps("LifecyclePolicies"), "DescribeLifecycleConfiguration": tells("", "LifecyclePolicies"),
               "DescribeFileSystems": tells("FileSystems", "ThroughputMode", "ProvisionedThroughputInMibps", "FileSystemProtection")}),
    "an object is locked": Case(
        "aws_s3_object", import_id="{bucket}/{key}", body='bucket = local.locked\nkey = "locked"\ncontent = "x"\nforce_destroy = true\nchecksum_algorithm = "SHA256"',
        beside='provider "aws" {\ndefault_tags {\ntags = { Suite = "answers" }\n}\n}',
        steps=[('source_hash = "one"\n' + held("2040-01-01T00:00:00Z", "ON"),
                {"PutObject": {"ObjectLockMode": "GOVERNANCE", "ObjectLockLegalHoldStatus": "ON", "ChecksumAlgorithm": "SHA256"}}),
               ('source_hash = "one"\n' + held("2041-01-01T00:00:00Z", "OFF") + "\noverride_provider {\ndefault_tags {\ntags = {}\n}\n}",
                {"PutObjectLegalHold": {"LegalHold": {"Status": "OFF"}}, "PutObjectRetention": {"BypassGovernanceRetention": True},
                 "PutObjectTagging": {"Tagging": {"TagSet": []}}})],
        lacking="PutObjectTagging GetObjectTagging",
        rules={"PutObject": lambda mind, *_: mind.update(TagSet=[{"Key": "Suite", "Value": "answers"}]),
               "PutObjectTagging": keeps("TagSet", at="Tagging"), "GetObjectTagging": tells("", "TagSet")}, drifts=False,
        not_told=("content", "force_destroy", "checksum_algorithm", "source_hash", "override_provider", "acl")),
    "a bucket keeps others' tags": Case(
        "aws_s3_bucket", beside='provider "aws" {\nignore_tags {\nkeys = ["Cost"]\n}\n}', body='bucket = "shared"',
        steps=[('tags = { Team = "build" }', {"PutBucketTagging": {"Tagging": {"TagSet": [{"Key": "Team", "Value": "build"}]}}}),
               ('tags = { Site = "www" }', {"PutBucketTagging": {"Tagging": {"TagSet": [COST, {"Key": "Site", "Value": "www"}]}}}),
               ("", {"PutBucketTagging": {"Tagging": {"TagSet": [COST]}}, "DeleteBucketTagging": None})],
        lacking="PutBucketTagging GetBucketTagging",
        rules={"PutBucketTagging": keeps("TagSet", at="Tagging"), "GetBucketTagging": charged}),
    "an object keeps others' tags": Case(
        "aws_s3_object", beside='provider "aws" {\nignore_tags {\nkeys = ["Cost"]\n}\n}', import_id="{bucket}/{key}",
        body='bucket = local.bucket\nkey = ".//pages//index"\nkms_key_id = local.key\ncontent = "x"',
        steps=[('tags = { Team = "build" }', {"PutObject": {"Key": "pages/index", "ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "@key"}}),
               ('tags = { Site = "www" }', {"PutObject": None, "PutObjectTagging": {"Key": "pages/index", "Tagging": {"TagSet": [
                   COST, {"Key": "Site", "Value": "www"}]}}})],
        lacking="PutObjectTagging GetObjectTagging",
        rules={"PutObject": lambda mind, *_: mind.update(TagSet=[{"Key": "Team", "Value": "build"}]),
               "PutObjectTagging": keeps("TagSet", at="Tagging"), "GetObjectTagging": charged}, drifts=False, not_told=("content",)),
    "a bucket never had versions": Case(
        "aws_s3_bucket_versioning", beside='resource "aws_s3_bucket" "main" {\nbucket = "unversioned"\n}', body="bucket = aws_s3_bucket.main.id",
        steps=[('versioning_configuration {\nstatus = "Disabled"\n}', {"PutBucketVersioning": None}),
               ('versioning_configuration {\nstatus = "Enabled"\n}', {"PutBucketVersioning": {"VersioningConfiguration": {"Status": "Enabled"}}})]),
    "a bucket takes others' logs": Case(
        "aws_s3_bucket_acl", body="bucket = local.bucket", lacking="PutBucketAcl GetBucketAcl",
        steps=[('acl = "public-read-write"', {"PutBucketAcl": {"ACL": "public-read-write", "AccessControlPolicy": None}}),
               ('acl = "log-delivery-write"', {"PutBucketAcl": {"ACL": "log-delivery-write", "AccessControlPolicy": None}})],
        rules={"PutBucketAcl": keeps("ACL"), "GetBucketAcl": granted}),
    "a bucket refuses keys of others": Case(
        "aws_s3_bucket_server_side_encryption_configuration", body="bucket = local.bucket",
        steps=[('rule {\nblocked_encryption_types = ["SSE-C"]\n}', {"PutBucketEncryption": {"ServerSideEncryptionConfiguration": {"Rules": [
                   {"BlockedEncryptionTypes": {"EncryptionType": ["SSE-C"]}}]}}}),
               ('rule {\nblocked_encryption_types = ["NONE"]\n}', {"PutBucketEncryption": {}})],
        lacking="PutBucketEncryption GetBucketEncryption DeleteBucketEncryption",
        rules={"PutBucketEncryption": keeps("ServerSideEncryptionConfiguration"),
               "GetBucketEncryption": tells("", "ServerSideEncryptionConfiguration")}, not_told=("rule",)),
    "a role tells its own policies": Case(
        "aws_iam_role", body=f'name = "telling"\nassume_role_policy = {json.dumps(ANY_LOG)}',
        steps=[(own_policy("one", "ReadOnlyAccess"), {"PutRolePolicy": {"PolicyName": "one"}}),
               (own_policy("two", "PowerUserAccess"), {"PutRolePolicy": {"PolicyName": "two"}, "DeleteRolePolicy": {"PolicyName": "one"}})],
        lacking="PutRolePolicy DeleteRolePolicy ListRolePolicies GetRolePolicy AttachRolePolicy DetachRolePolicy ListAttachedRolePolicies",
        rules={"PutRolePolicy": lambda mind, asked, _: mind.update({asked["PolicyName"]: asked["PolicyDocument"]}),
               "DeleteRolePolicy": lambda mind, asked, _: mind.pop(asked["PolicyName"]),
               "ListRolePolicies": lambda mind, _, answer: answer.update(PolicyNames=[name for name in mind if ":" not in name], IsTruncated=False),
               "GetRolePolicy": lambda mind, asked, answer: answer.update(asked, PolicyDocument=mind[asked["PolicyName"]]),
               "AttachRolePolicy": lambda mind, asked, _: mind.update({asked["PolicyArn"]: True}),
               "DetachRolePolicy": lambda mind, asked, _: mind.pop(asked["PolicyArn"]),
               "ListAttachedRolePolicies": lambda mind, _, answer: answer.update(IsTruncated=False, AttachedPolicies=[
                   {"PolicyArn": name, "PolicyName": name.split("/")[-1]} for name in mind if ":" in name])},
        not_told=("inline_policy", "managed_policy_arns")),
    "a bucket's log is sorted": Case(
        "aws_s3_bucket_logging", body="bucket = local.bucket\ntarget_bucket = local.locked\ntarget_prefix = \"log/\"",
        steps=[("""
          target_object_key_format {
            partitioned_prefix {
              partition_date_source = "EventTime"
            }
          }

          target_grant {
            permission = "READ"

            grantee {
              type = "Group"
              uri  = "http://acs.amazonaws.com/groups/s3/LogDelivery"
            }
          }

          target_grant {
            permission = "WRITE"

            grantee {
              type          = "AmazonCustomerByEmail"
              email_address = "logs@example.com"
            }
          }

          target_grant {
            permission = "FULL_CONTROL"

            grantee {
              type = "CanonicalUser"
              id   = "0123456789abcdef"
            }
          }""", {"PutBucketLogging": {"BucketLoggingStatus": {"LoggingEnabled": {"TargetObjectKeyFormat": {"PartitionedPrefix": {"PartitionDateSource": "EventTime"}}}}}}),
               ("target_object_key_format {\nsimple_prefix {\n}\n}", {"PutBucketLogging": {"BucketLoggingStatus": {"LoggingEnabled": {
                   "TargetObjectKeyFormat": {"SimplePrefix": {}}, "TargetGrants": None}}}})],
        lacking="PutBucketLogging GetBucketLogging",
        rules={"PutBucketLogging": keeps("LoggingEnabled", at="BucketLoggingStatus"), "GetBucketLogging": tells("", "LoggingEnabled")}),
    "old objects go by what they are": Case(
        "aws_s3_bucket_lifecycle_configuration", body="bucket = local.bucket",
        steps=[("\n".join(lifecycle(name, rule) for name, rule in RULES.items()), {"PutBucketLifecycleConfiguration": {}}),
               (lifecycle("great", GREAT), {}),
               (lifecycle("huge", GREAT), {"PutBucketLifecycleConfiguration": {"LifecycleConfiguration": {"Rules": [
                   {"Filter": {"And": {"ObjectSizeGreaterThan": 1000, "ObjectSizeLessThan": None}}}]}}}),
               (lifecycle("large", RULES["large"]), {"PutBucketLifecycleConfiguration": {"LifecycleConfiguration": {"Rules": [
                   {"ID": "large", "Filter": {"ObjectSizeGreaterThan": 1000}}]}}})],
        rules={"PutBucketLifecycleConfiguration": keeps("Rules", at="LifecycleConfiguration"),
               "GetBucketLifecycleConfiguration": tells("", "Rules")}),
    "a user's policy has a name of its own": Case(
        "aws_iam_user_policy", beside='resource "aws_iam_user" "main" {\nname = "named"\n}',
        body=f"user = aws_iam_user.main.name\npolicy = {json.dumps(ANY_LOG)}",
        steps=[('name = "own"', {"PutUserPolicy": {"PolicyName": "own"}})]),
    "parameters have a prefix and stay": Case(
        "aws_db_parameter_group", steps=[('name_prefix = "kept-"\nfamily = "postgres16"\ndescription = "Ours"\nskip_destroy = true',
                                          {"CreateDBParameterGroup": {"Description": "Ours"}})], not_told=("name_prefix", "skip_destroy")),
    "subnets of databases have a prefix": Case(
        "aws_db_subnet_group", steps=[('name_prefix = "data-"\nsubnet_ids = [local.subnet_a]', {})], not_told=("name_prefix",)),
    "a server's certificate has a chain": Case(
        "aws_iam_server_certificate", import_id="{name}", not_told=("private_key", "name_prefix"),
        steps=[(f'name_prefix = "site-"\n{pem("site.example.com")}' + pem("ca.example.com").split("private_key")[0].replace("body", "chain"), {})]),
    "a zone is a network's own": Case(
        "aws_route53_zone", body='name = "internal.example.com"',
        steps=[("vpc {\nvpc_id = local.vpc\nvpc_region = \"us-west-2\"\n}",
                {"CreateHostedZone": {"VPC": {"VPCId": "@vpc", "VPCRegion": "us-west-2"}}})],
        not_told=("force_destroy",)),
    "a record answers a network": record([(policy("cidr", collection_id=COLLECTION, location_name="office"),
                                           {"CidrRoutingConfig": {"LocationName": "office"}}),
                                          (policy("cidr", collection_id=COLLECTION, location_name="home"),
                                           {"CidrRoutingConfig": {"LocationName": "home"}})], 7),
    "a file system is mounted at an address": Case(
        "aws_efs_mount_target", beside='resource "aws_efs_file_system" "main" {\n}',
        steps=[("""
          file_system_id  = aws_efs_file_system.main.id
          subnet_id       = local.subnet_a
          ip_address_type = "DUAL_STACK"
          ip_address      = "10.20.0.95"
          ipv6_address    = "2600:1f14::95\"""", {"CreateMountTarget": {"IpAddress": "10.20.0.95", "Ipv6Address": "2600:1f14::95",
                                                                        "IpAddressType": "DUAL_STACK"}})],
        rules={"CreateMountTarget": keeps("IpAddress", "Ipv6Address"), "DescribeMountTargets": tells("MountTargets", "IpAddress", "Ipv6Address")}),
    "a record answers from a local zone": record([
        (policy("geoproximity", local_zone_group="us-west-2-lax-1"), {"GeoProximityLocation": {"LocalZoneGroup": "us-west-2-lax-1"}}),
        (policy("geoproximity", local_zone_group="us-east-1-atl-1"), {"GeoProximityLocation": {"LocalZoneGroup": "us-east-1-atl-1"}})], 8),
}
