// The objects that the command line and the agent exchange through the cloudinit bucket. catalog.cpp has their keys
// and limits. The table in docs/internals/bucket.md is generated from it.
#pragma once

#include <functional>
#include <string>
#include <vector>
#include "records/apps/app_changes.h"
#include "records/apps/databases.h"
#include "records/apps/image_digests.h"
#include "records/apps/logs.h"
#include "records/apps/run_output.h"
#include "records/apps/runs.h"
#include "records/apps_report.h"
#include "records/cluster/etcd.h"
#include "records/cluster/history.h"
#include "records/cluster/machines.h"
#include "records/cluster/repairs.h"
#include "records/cluster/rolls.h"
#include "records/cluster/settings.h"
#include "records/cluster/swarm.h"
#include "records/data/data_jobs.h"
#include "records/data/disks.h"
#include "records/data/volumes.h"
#include "records/storage/record.h"

namespace terrace::inline records {

// etcd
struct EtcdRecovery;  // in records/cluster/etcd_recovery.h
extern const Record<EtcdRecovery> kEtcdRecovery;
extern const Record<Marker> kMarker;
extern const Record<std::string> kInitialCluster;
extern const Record<Report> kMemberReport;
extern const Record<NodeCondition> kMemberProblems;
extern const Record<ClusterReport> kEtcdReport;
extern const Record<BackupRequest> kBackupRequest;
extern const Record<UpgradeRequest> kUpgradeRequest;

// Nodes
extern const Record<Machines> kMachines;
extern const Record<std::string> kCertificateRequest;
extern const Record<std::string> kNodeCertificate;
extern const Record<SwarmObject> kSwarmObject;
extern const Record<ApplyRequest> kApplyRequest;
extern const Record<RepairRecord> kRepairs;
extern const Record<UpdateRequest> kUpdateRequest;
extern const Record<RollNotice> kRollNotice;
extern const Record<RollRecord> kEtcdRoll;
extern const Record<RollRecord> kRoleRoll;
extern const Record<ClusterLease> kClusterLease;
extern const Record<OperationLog> kOperationLog;
extern const Record<NodeLog> kNodeLog;

// Applications
extern const Record<AppVersion> kAppVersion;
extern const Record<AppChanges> kDesiredApp;
extern const Record<Notification> kAppsNotification;
extern const Record<AppRecords> kAppRecords;
extern const Record<AppsReport> kAppsReport;
extern const Record<AppHistory> kAppHistory;
extern const Record<VolumeLedger> kVolumeLedger;
extern const Record<DiskBook> kDiskBook;
extern const Record<DiskRequests> kDiskRequests;
extern const Record<RunBook> kRunBook;
extern const Record<RunRequest> kRunRequest;
extern const Record<OutputRequest> kOutputRequest;
extern const Record<OutputPage> kOutputPage;
extern const Record<DigestRequest> kDigestRequest;
extern const Record<DigestResponse> kDigestResponse;
extern const Record<CancelRequest> kAppCancel;
extern const Record<LogRequest> kLogRequest;
extern const Record<LogResponse> kLogResponse;
extern const Record<DatabaseBook> kDatabaseBook;
extern const Record<DatabaseRoots> kDatabaseRoots;
extern const Record<RotationRequest> kRotationRequest;
extern const Record<DataBook> kDataBook;
extern const Record<DataRequest> kDataRequest;
extern const Record<CancelRequest> kJobCancel;

// Settings
extern const Record<AlarmSettings> kAlarmSettings;
extern const Record<HttpsSettings> kHttpsSettings;
extern const Record<ListedApps> kListedApps;
extern const Record<BackupSettings> kBackupSettings;
extern const Record<DiskSettings> kDiskSettings;
extern const Record<WebhookSettings> kWebhookSettings;

struct CatalogEntry {
  RecordKind kind;
  std::function<Status<>(const std::string& key, const std::string& text)> check;  // fails with kDamaged
};
const std::vector<CatalogEntry>& catalog();
// Returns null for a key of no record.
const CatalogEntry* catalog_entry_of(const std::string& key);

}  // namespace terrace::inline records
