// Brings an operator's dump or folder into an application, as a restore, and a volume's files out of a backup.
#pragma once

#include <string>

#include "cluster/apps/data/restore_request.h"

namespace terrace::cluster {

struct ImportOptions {
  std::string app;
  std::string path;         // of the dump or the folder
  std::string volume = {};  // its key in the Compose file, or its whole name; empty for the database
  std::string node = {};    // whose copy, if the volume has several
  ImportedData files = {};
  bool skips_backup = false;
  Consent consent = {};
};

// Asks, uploads, and returns the ID of the job. If the same import is going on, returns that job.
Result<std::string> request_import(const Host& host, Apps& apps, const ImportOptions& options);

struct Export {
  VolumeReport volume;
  std::string folder;
};

// Fails unless the volume exists, and the folder is missing or empty.
Result<Export> prepare_export(const Host& host, Apps& apps, const std::string& app, const std::string& volume,
                              const std::string& node, const std::string& folder);
// Writes the files that the job's backup has of it. The folder appears when all are there.
Status<> finish_export(const Host& host, Apps& apps, const Export& wanted, const DataJobReport& job);

}  // namespace terrace::cluster
