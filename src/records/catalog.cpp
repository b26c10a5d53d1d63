#include "records/catalog.h"

#include <algorithm>

#include "records/apps/load_history.h"
#include "records/apps/messages.h"
#include "records/apps/run_input.h"
#include "records/cluster/etcd_recovery.h"

namespace terrace::inline records {

namespace {

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;
constexpr const char* kRestore = "Restore its previous version in S3.";
constexpr const char* kRestoreOrDelete = "Restore its previous version in S3, or delete it.";
constexpr const char* kRewritten = "Wait until the leader writes it again.";
constexpr const char* kDelete = "Delete it.";

std::vector<CatalogEntry> g_catalog;

template <typename T>
Record<T> declare_record(const char* key, size_t max_bytes, const char* content, const char* remedy,
                         RecordKind::Life life = RecordKind::kLasting) {
  Record<T> record{{key, max_bytes, life, content, remedy}};
  g_catalog.push_back({record, [record](const std::string& named, const std::string& text) -> Status<> {
                         Record<T> own = record;
                         own.key = named;
                         if (const Result<T> value = own.parse(text); !value.ok()) return Failure{value.error()};
                         return {};
                       }});
  return record;
}

}  // namespace

const Record<Marker> kMarker =
    declare_record<Marker>("etcd/cluster.json", 64 * kKiB, "which etcd cluster this is, or the request for a restore",
                           "Delete it. The members then write it again.");
const Record<std::string> kInitialCluster = declare_record<std::string>(
    "etcd/initial-cluster", 64 * kKiB, "the members, for nodes that look for etcd", kRewritten, RecordKind::kPassing);
const Record<Report> kMemberReport = declare_record<Report>(
    "etcd/nodes/{ID}.json", 64 * kKiB, "whether an etcd node has data", kRestore, RecordKind::kPerNode);
const Record<NodeCondition> kMemberProblems = declare_record<NodeCondition>(
    "etcd/problems/{ID}.json", 64 * kKiB, "an etcd node's problems, while it has any", kDelete, RecordKind::kPerNode);
const Record<ClusterReport> kEtcdReport =
    declare_record<ClusterReport>("etcd/status.json", 256 * kKiB, "the leader's report on etcd", kRewritten);
const Record<EtcdRecovery> kEtcdRecovery = declare_record<EtcdRecovery>(
    "etcd/recovery.json", 4 * kMiB, "former and terminated etcd nodes, and the automatic restores", kRestoreOrDelete);
const Record<BackupRequest> kBackupRequest =
    declare_record<BackupRequest>("etcd/backup.json", 4 * kKiB, "the request for a snapshot", kDelete);
const Record<UpgradeRequest> kUpgradeRequest =
    declare_record<UpgradeRequest>("etcd/upgrade.json", 16 * kKiB, "the progress of `etcd upgrade`", kDelete);

const Record<Machines> kMachines =
    declare_record<Machines>("etcd/machines.json", 32 * kMiB, "the registry of nodes",
                             "Delete it. The leader of etcd writes a new one after the next change.");
const Record<std::string> kCertificateRequest = declare_record<std::string>(
    "etcd/requests/{REQUESTER}", 16 * kKiB, "a node's request for a certificate", kDelete, RecordKind::kPassing);
const Record<std::string> kNodeCertificate = declare_record<std::string>(
    "etcd/certificates/{ID}.pem", 256 * kKiB, "a node's certificate and the CAs", kDelete, RecordKind::kPassing);
const Record<SwarmObject> kSwarmObject =
    declare_record<SwarmObject>("etcd/certificates/swarm.json", kMiB, "the swarm's managers and join token",
                                "Delete it. A manager then writes it again.");
const Record<ApplyRequest> kApplyRequest =
    declare_record<ApplyRequest>("{ROLE}/apply.json", 4 * kKiB, "the request of `config push -now`", kDelete);
const Record<RepairRecord> kRepairs =
    declare_record<RepairRecord>("etcd/repairs.json", 8 * kMiB, "auto-repair's pauses, replacements and known volumes",
                                 "No node is replaced until it is repaired. Restore its previous version in S3.");
const Record<UpdateRequest> kUpdateRequest = declare_record<UpdateRequest>(
    "etcd/updates.json", 64 * kKiB, "whether the nodes' updates are held",
    "Updates are held meanwhile. Run \"terrace updates hold\" or \"terrace updates resume\".");
const Record<RollNotice> kRollNotice =
    declare_record<RollNotice>("etcd/roll.json", 16 * kKiB, "until when a roll holds auto-repair", kDelete);
const Record<RollRecord> kEtcdRoll = declare_record<RollRecord>(
    "etcd/roll-record.json", 16 * kKiB, "the launch settings and size of etcd's group before a roll", kRestore);
const Record<RollRecord> kRoleRoll =
    declare_record<RollRecord>("{ROLE}/roll.json", 16 * kKiB, "the same for another role", kRestore);
const Record<ClusterLease> kClusterLease =
    declare_record<ClusterLease>("lock.json", 16 * kKiB, "the lock of the command that is changing the cluster",
                                 "Delete it, unless such a command is running.");
const Record<OperationLog> kOperationLog =
    declare_record<OperationLog>("operations.json", 4 * kMiB, "the last applies and rolls", kRestoreOrDelete);
const Record<NodeLog> kNodeLog =
    declare_record<NodeLog>("etcd/events.json", 4 * kMiB, "the last reboots and outages of nodes", kRestoreOrDelete);

const Record<AppVersion> kAppVersion =
    declare_record<AppVersion>("etcd/apps/versions/{APP}/{VERSION}.json", 8 * kMiB, "a version's files and images",
                               "Restore its previous version in S3, or deploy the application again.");
const Record<AppChanges> kDesiredApp = declare_record<AppChanges>(
    "etcd/apps/wanted/{APP}.json", 256 * kKiB, "the accepted version and scales, and the changes that wait",
    "Restore its previous version in S3, or deploy the application again.");
const Record<Notification> kAppsNotification =
    declare_record<Notification>("etcd/apps/bell.json", 4 * kKiB, "a new ID after each request", kDelete);
const Record<AppRecords> kAppRecords =
    declare_record<AppRecords>("etcd/apps/records.json", 16 * kMiB, "what runs, what ran well and what failed",
                               "Restore its previous version in S3, or delete it to use the copy in etcd.");
const Record<AppsReport> kAppsReport =
    declare_record<AppsReport>("etcd/apps/status.json", 32 * kMiB, "the swarm leader's report", kRewritten);
const Record<AppHistory> kAppHistory = declare_record<AppHistory>(
    "etcd/apps/history.json", 32 * kMiB, "the last changes of each application", kRestoreOrDelete);
const Record<VolumeLedger> kVolumeLedger =
    declare_record<VolumeLedger>("etcd/apps/volumes.json", 8 * kMiB, "the copies of volumes, and their nodes",
                                 "Restore its previous version in S3, or delete it to rebuild it from the services.");
const Record<DiskBook> kDiskBook = declare_record<DiskBook>(
    "etcd/apps/disks.json", 8 * kMiB, "the kept disks, their handovers and their snapshots", kRestore);
const Record<DiskRequests> kDiskRequests = declare_record<DiskRequests>(
    "etcd/apps/disk-requests.json", kMiB, "requests to hand over, recover or give up a disk", kDelete);
const Record<RunBook> kRunBook =
    declare_record<RunBook>("etcd/apps/runs.json", 32 * kMiB, "migrations, schedules and other runs", kRestoreOrDelete);
const Record<RunRequest> kRunRequest =
    declare_record<RunRequest>("etcd/apps/runs/{APP}/{RUN}.json", 512 * kKiB, "a request of `apps run`", kDelete);
const Record<OutputRequest> kOutputRequest = declare_record<OutputRequest>(
    "etcd/apps/runs/{APP}/requests/{ID}.json", 4 * kKiB, "a request for a run's output", kDelete, RecordKind::kPassing);
const Record<OutputPage> kOutputPage = declare_record<OutputPage>(
    "etcd/apps/runs/{APP}/output/{ID}.json", 10 * kMiB, "a page of that output", kDelete, RecordKind::kPassing);
const Record<std::string> kInputPage = declare_record<std::string>(
    "etcd/apps/runs/{APP}/input/{ID}", 8 * kMiB, "a page of a run's input", kDelete, RecordKind::kPassing);
const Record<InputRequest> kInputRequest =
    declare_record<InputRequest>("etcd/apps/runs/{APP}/input-requests/{ID}.json", 4 * kKiB,
                                 "a request to store, start or delete that input", kDelete, RecordKind::kPassing);
const Record<InputAnswer> kInputAnswer =
    declare_record<InputAnswer>("etcd/apps/runs/{APP}/input-answers/{ID}.json", 16 * kKiB,
                                "the outcome of that request", kDelete, RecordKind::kPassing);
const Record<DigestRequest> kDigestRequest =
    declare_record<DigestRequest>("etcd/apps/runs/{APP}/tags/{ID}.json", 256 * kKiB,
                                  "a deploy's request for the digests of tags", kDelete, RecordKind::kPassing);
const Record<DigestResponse> kDigestResponse =
    declare_record<DigestResponse>("etcd/apps/runs/{APP}/digests/{ID}.json", 512 * kKiB, "the digests for that request",
                                   kDelete, RecordKind::kPassing);
const Record<CancelRequest> kAppCancel = declare_record<CancelRequest>(
    "etcd/apps/runs/{APP}/{ID}.cancel", 4 * kKiB, "`apps cancel` for a run or a deploy", kDelete, RecordKind::kPassing);
const Record<LogRequest> kLogRequest = declare_record<LogRequest>(
    "etcd/apps/requests/{ID}.json", 16 * kKiB, "a request of `apps logs`", kDelete, RecordKind::kPassing);
const Record<LogResponse> kLogResponse = declare_record<LogResponse>(
    "etcd/apps/answers/{ID}.json", 16 * kMiB, "the lines for that request", kDelete, RecordKind::kPassing);
const Record<DatabaseBook> kDatabaseBook = declare_record<DatabaseBook>(
    "etcd/apps/databases.json", 8 * kMiB, "each database's logins, without passwords", kRestoreOrDelete);
const Record<DatabaseRoots> kDatabaseRoots = declare_record<DatabaseRoots>(
    "etcd/apps/database-roots.json", 256 * kKiB, "the root certificates of RDS, for the tasks",
    "Restore its previous version in S3, or delete it and rotate a database's password.");
const Record<RotationRequest> kRotationRequest = declare_record<RotationRequest>(
    "etcd/apps/rotations/{APP}.json", 4 * kKiB, "a request of `apps secret rotate`", kDelete);
const Record<DataBook> kDataBook = declare_record<DataBook>(
    "etcd/apps/data.json", 16 * kMiB, "backups, restores and moves of volumes, and what is due",
    "Restore its previous version in S3, or delete it and repeat any restore that was going on.");
const Record<DataRequest> kDataRequest = declare_record<DataRequest>(
    "etcd/apps/jobs/{ID}.json", 2 * kMiB, "a request for one of those", kDelete, RecordKind::kPassing);
const Record<CancelRequest> kJobCancel = declare_record<CancelRequest>(
    "etcd/apps/jobs/{ID}.cancel", 4 * kKiB, "`apps cancel` for one of those", kDelete, RecordKind::kPassing);
const Record<MessageBook> kMessageBook = declare_record<MessageBook>(
    "etcd/apps/messages.json", 4 * kMiB, "what the webhook was told, and the messages that wait", kDelete);
const Record<LoadDay> kLoadDay = declare_record<LoadDay>(
    "etcd/apps/load/{NUMBER}.json", 32 * kMiB, "a day of each application's load", kDelete, RecordKind::kPassing);

const Record<AlarmSettings> kAlarmSettings = declare_record<AlarmSettings>(
    "etcd/settings/alarms.json", 64 * kKiB, "where the alarms' metrics go", "Run \"terrace up alarms\".");
const Record<HttpsSettings> kHttpsSettings = declare_record<HttpsSettings>(
    "etcd/settings/https.json", 64 * kKiB, "the domain of public HTTPS", "Run \"terrace up https\".");
const Record<ListedApps> kListedApps = declare_record<ListedApps>(
    "etcd/settings/applications.json", 4 * kMiB, "the listed applications", "Run \"terrace up applications\".");
const Record<BackupSettings> kBackupSettings = declare_record<BackupSettings>(
    "etcd/settings/backups.json", 64 * kKiB, "the bucket and the schedule of backups", "Run \"terrace up backups\".");
const Record<DiskSettings> kDiskSettings = declare_record<DiskSettings>(
    "etcd/settings/disks.json", 4 * kKiB, "how often kept disks get a snapshot", "Run \"terrace up etcd\".");
const Record<WebhookSettings> kWebhookSettings = declare_record<WebhookSettings>(
    "etcd/settings/webhook.json", 4 * kKiB, "that there is a webhook, and the request for a test",
    "Run \"terrace webhook set\".");

const std::vector<CatalogEntry>& catalog() {
  return g_catalog;
}

// etcd/roll.json is the notice, which comes before the roll of any role.
const CatalogEntry* catalog_entry_of(const std::string& key) {
  const auto found =
      std::ranges::find_if(g_catalog, [&](const CatalogEntry& each) { return each.kind.names_in(key).has_value(); });
  return found == g_catalog.end() ? nullptr : &*found;
}

}  // namespace terrace::inline records
