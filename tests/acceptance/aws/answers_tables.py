"""Cases of answers_test.py: tables of DynamoDB."""
from answers import Case, Refused, keeps, tells


def told(mind, asked, _):
    """A table as DynamoDB describes it after a request that made or changed it."""
    table = mind.setdefault("Table", {"TableName": asked["TableName"], "TableStatus": "ACTIVE", "KeySchema": asked.get("KeySchema"),
                                      "TableArn": f"arn:aws:dynamodb:us-west-2:123456789012:table/{asked['TableName']}"})
    table.update({name: asked[name] for name in ("AttributeDefinitions", "DeletionProtectionEnabled", "MultiRegionConsistency",
                                                 "OnDemandThroughput", "ProvisionedThroughput", "WarmThroughput") if name in asked})
    if "BillingMode" in asked:
        table["BillingModeSummary"] = {"BillingMode": asked["BillingMode"]}
    if "TableClass" in asked:
        table["TableClassSummary"] = {"TableClass": asked["TableClass"]}
    if "SSESpecification" in asked:
        key = asked["SSESpecification"].get("KMSMasterKeyId", "arn:aws:kms:us-west-2:123456789012:key/own")
        enabled = asked["SSESpecification"]["Enabled"]
        table["SSEDescription"] = {"Status": "ENABLED", "SSEType": "KMS", "KMSMasterKeyArn": key} if enabled else {"Status": "DISABLED"}
    if "StreamSpecification" in asked:
        table["StreamSpecification"] = asked["StreamSpecification"]
    for name, list, key in (("ReplicaUpdates", "Replicas", "RegionName"), ("GlobalTableWitnessUpdates", "GlobalTableWitnesses", "RegionName"),
                            ("GlobalSecondaryIndexUpdates", "GlobalSecondaryIndexes", "IndexName")):
        members = {each[key]: each for each in table.get(list, asked.get(list, []))}
        for update in asked.get(name, []):
            (action, what), = update.items()
            if action == "Delete":
                del members[what[key]]
            else:
                members[what[key]] = members.get(what[key], {}) | what
        table[list] = [*members.values()]


def until_deleted():
    """Spares with which a table is there until it is deleted."""
    gone = set()

    def look(asked):
        if asked["TableName"] in gone:
            raise Refused("ResourceNotFoundException", "Requested resource not found")
    return {"DeleteTable": lambda asked: gone.add(asked["TableName"]), "DescribeTable": look}


def restored(asked):
    """The emulator knows the source by its name only."""
    if "SourceTableArn" in asked:
        asked["SourceTableName"] = asked.pop("SourceTableArn").split("/")[-1]


KEYED = """
  hash_key = "Id"

  attribute {
    name = "Id"
    type = "S"
  }"""
BY_REQUEST = 'billing_mode = "PAY_PER_REQUEST"\n' + KEYED
TOLD = {"lacking": "UpdateTable", "rules": {"CreateTable UpdateTable": told,
                                            "DescribeTable": lambda mind, _, answer: answer.setdefault("Table", {}).update(mind["Table"])}}
# The emulator has the table in one region only.
SPREAD = {"lacking": "CreateTable UpdateTable DescribeTable DeleteTable DescribeContinuousBackups UpdateContinuousBackups DescribeTimeToLive "
                     "ListTagsOfResource TagResource",
          "rules": TOLD["rules"] | {
              "TagResource": keeps("Tags"), "ListTagsOfResource": tells("", "Tags"),
              "UpdateContinuousBackups": lambda mind, asked, _: mind.update(ContinuousBackupsDescription={
                  "ContinuousBackupsStatus": "ENABLED", "PointInTimeRecoveryDescription": {"PointInTimeRecoveryStatus": "ENABLED"}}),
              "DescribeContinuousBackups": tells("", "ContinuousBackupsDescription")}}


def borne(reads, ready, index_reads, kind):
    return f"""
      table_class = "{kind}"

      attribute {{
        name = "Owner"
        type = "S"
      }}

      on_demand_throughput {{
        max_read_request_units  = {reads}
        max_write_request_units = 50
      }}

      warm_throughput {{
        read_units_per_second  = {ready}
        write_units_per_second = 5000
      }}

      global_secondary_index {{
        name            = "owners"
        hash_key        = "Owner"
        projection_type = "ALL"

        on_demand_throughput {{
          max_read_request_units  = {index_reads}
          max_write_request_units = 20
        }}

        warm_throughput {{
          read_units_per_second  = {ready}
          write_units_per_second = 4000
        }}
      }}"""


def replica(region, **arguments):
    return f'replica {{\nregion_name = "{region}"\n' + "\n".join(f"{name} = {value}" for name, value in arguments.items()) + "\n}\n"


NEAR = replica("us-east-1", propagate_tags="true", point_in_time_recovery="true")
BUILD = {"Key": "Team", "Value": "build"}
STRONG = {"consistency_mode": '"STRONG"'}
CASES = {
    "a table bears more": Case(
        "aws_dynamodb_table", body='name = "bearing"\n' + BY_REQUEST, **TOLD,
        steps=[(borne(100, 13000, 40, "STANDARD_INFREQUENT_ACCESS"),
                {"CreateTable": {"TableClass": "STANDARD_INFREQUENT_ACCESS", "ProvisionedThroughput": None,
                                 "OnDemandThroughput": {"MaxReadRequestUnits": 100, "MaxWriteRequestUnits": 50},
                                 "WarmThroughput": {"ReadUnitsPerSecond": 13000, "WriteUnitsPerSecond": 5000},
                                 "GlobalSecondaryIndexes": [{"OnDemandThroughput": {"MaxReadRequestUnits": 40}, "ProvisionedThroughput": None}]},
                 "UpdateTable": None}),
               (borne(200, 15000, 80, "STANDARD"),
                {"UpdateTable": [{"TableClass": "STANDARD", "OnDemandThroughput": None},
                                 {"OnDemandThroughput": {"MaxReadRequestUnits": 200, "MaxWriteRequestUnits": 50}, "BillingMode": None,
                                  "GlobalSecondaryIndexUpdates": [
                                      {"Update": {"IndexName": "owners", "OnDemandThroughput": {"MaxReadRequestUnits": 80}}}]},
                                 {"WarmThroughput": {"ReadUnitsPerSecond": 15000}, "OnDemandThroughput": None}]})],
        not_told=("warm_throughput", "global_secondary_index")),
    "a table is encrypted with another key": Case(
        "aws_dynamodb_table", body='name = "encrypted"\n' + BY_REQUEST, **TOLD,
        steps=[("server_side_encryption {\nenabled = true\n}", {"CreateTable": {"SSESpecification": {"Enabled": True, "KMSMasterKeyId": None}},
                                                                "UpdateTable": None}),
               ("server_side_encryption {\nenabled = true\nkms_key_arn = local.key\n}",
                {"UpdateTable": {"SSESpecification": {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "@key"}}}),
               ("server_side_encryption {\nenabled = false\n}", {"UpdateTable": {"SSESpecification": {"Enabled": False}}})],
        not_told=("server_side_encryption",)),
    "a table streams something else": Case(
        "aws_dynamodb_table", body='name = "streaming"\nstream_enabled = true\n' + BY_REQUEST, **TOLD,
        steps=[('stream_view_type = "NEW_IMAGE"', {"CreateTable": {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}}),
               ('stream_view_type = "KEYS_ONLY"',
                {"UpdateTable": [{"StreamSpecification": {"StreamEnabled": False}},
                                 {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}}]})]),
    "a table has replicas": Case(
        "aws_dynamodb_table", body='name = "spread"\ndeletion_protection_enabled = true\ntags = { Team = "build" }\n' + BY_REQUEST,
        **SPREAD, spares=until_deleted(), not_told=("replica",),
        steps=[(NEAR, {"UpdateTable": {"ReplicaUpdates": [{"Create": {"RegionName": "us-east-1"}}]},
                       "TagResource": {"ResourceArn": "arn:aws:dynamodb:us-east-1:123456789012:table/spread", "Tags": [BUILD]}}),
               (NEAR + replica("eu-west-1", kms_key_arn="local.key", deletion_protection_enabled="true", point_in_time_recovery="true"),
                {"UpdateTable": {"ReplicaUpdates": [{"Create": {"RegionName": "eu-west-1", "KMSMasterKeyId": "@key"}}]}}),
               ("", {"UpdateTable": [{"ReplicaUpdates": [{"Delete": {"RegionName": region}}]} for region in ("us-east-1", "eu-west-1")]})]),
    "a table is the same everywhere at once": Case(
        "aws_dynamodb_table", body='name = "strong"\n' + BY_REQUEST, **SPREAD, spares=until_deleted(),
        steps=[(replica("us-east-1", **STRONG) + 'global_table_witness {\nregion_name = "us-east-2"\n}',
                {"UpdateTable": {"MultiRegionConsistency": "STRONG", "ReplicaUpdates": [{"Create": {"RegionName": "us-east-1"}}],
                                 "GlobalTableWitnessUpdates": [{"Create": {"RegionName": "us-east-2"}}]}})],
        removed={"UpdateTable": {"ReplicaUpdates": [{"Delete": {"RegionName": "us-east-1"}}],
                                 "GlobalTableWitnessUpdates": [{"Delete": {"RegionName": "us-east-2"}}]}}),
    "a table comes out of a bucket": Case(
        "aws_dynamodb_table", body='name = "imported"\n' + BY_REQUEST, not_told=("import_table",),
        steps=[("""
          import_table {
            input_compression_type = "NONE"
            input_format           = "CSV"

            input_format_options {
              csv {
                delimiter   = ";"
                header_list = ["Id", "Text"]
              }
            }

            s3_bucket_source {
              bucket       = local.bucket
              bucket_owner = "123456789012"
              key_prefix   = "items/"
            }
          }""", {"ImportTable": {"InputFormat": "CSV", "InputFormatOptions": {"Csv": {"Delimiter": ";", "HeaderList": ["Id", "Text"]}},
                                 "S3BucketSource": {"S3Bucket": "@bucket", "S3BucketOwner": "123456789012", "S3KeyPrefix": "items/"},
                                 "TableCreationParameters": {"TableName": "imported", "BillingMode": "PAY_PER_REQUEST", "Tags": None}}})]),
    "a table goes back in time": Case(
        "aws_dynamodb_table", beside='resource "aws_dynamodb_table" "past" {\nname = "past"\n' + BY_REQUEST + "\n}",
        body='name = "restored"\nbilling_mode = "PAY_PER_REQUEST"\ntags = { Team = "build" }', spares={"RestoreTableToPointInTime": restored},
        steps=[("restore_source_name = aws_dynamodb_table.past.name\nrestore_to_latest_time = true",
                {"RestoreTableToPointInTime": {"SourceTableName": "past", "UseLatestRestorableTime": True, "BillingModeOverride": "PAY_PER_REQUEST"},
                 "TagResource": {"Tags": [BUILD]}}),
               ('restore_source_table_arn = aws_dynamodb_table.past.arn\nrestore_date_time = "2030-01-02T03:04:05Z"',
                {"RestoreTableToPointInTime": {"SourceTableArn": "arn:aws:dynamodb:us-west-2:123456789012:table/past"}})],
        not_told=("restore_source_name", "restore_to_latest_time", "restore_source_table_arn", "restore_date_time")),
}
