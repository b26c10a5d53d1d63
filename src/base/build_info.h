// What this program was built from. cmake/build_info.cmake defines the constants, in the library build_info.
#pragma once

namespace terrace {

// "1.2.3". Stored data has its own format numbers: never compare this to decide whether it can be read.
extern const char* const kVersion;
// The full hash, with "-dirty" if tracked files were edited. Empty if it is unknown.
extern const char* const kCommit;
// "1.2.3, commit HASH", or "1.2.3, commit unknown".
extern const char* const kBuild;
// Follows "Report it": "to ADDRESS", or "where you got terrace" in a build without TERRACE_ADDRESS.
extern const char* const kWhereToReport;

}  // namespace terrace
