# A script that writes the source OUTPUT from VERSION, ADDRESS and the commit of the folder ROOT. It leaves an unchanged
# file alone. The source has no date or path: the same commit must give the same agent, whose hash nodes compare.
cmake_minimum_required(VERSION 3.25)

# Sets RESULT to what git prints, or to nothing if it fails or is not installed.
function(ask_git result)
  execute_process(COMMAND git --no-optional-locks ${ARGN} WORKING_DIRECTORY ${ROOT}
    RESULT_VARIABLE code OUTPUT_VARIABLE output OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  if(NOT code EQUAL 0)
    set(output "")
  endif()
  set(${result} "${output}" PARENT_SCOPE)
endfunction()

# `git archive` writes the commit into this file (.gitattributes).
file(STRINGS ${ROOT}/cmake/archived_commit.txt commit REGEX "^[0-9a-f]+$")
if(NOT commit)
  # A copy of the sources may lie inside another repository.
  ask_git(top rev-parse --show-toplevel)
  file(REAL_PATH ${ROOT} root)
  if(top STREQUAL root)
    ask_git(commit rev-parse --verify HEAD)
    ask_git(changes status --porcelain --untracked-files=no)
    if(commit AND changes)
      string(APPEND commit -dirty)
    endif()
  endif()
endif()

set(build "${VERSION}, commit unknown")
if(commit)
  set(build "${VERSION}, commit ${commit}")
endif()
set(where "where you got terrace")
if(ADDRESS)
  set(where "to ${ADDRESS}")
endif()

file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT [[
// Made by cmake/write_build_info.cmake.
#include "base/build_info.h"
namespace terrace {
const char* const kVersion = "@VERSION@";
const char* const kCommit = "@commit@";
const char* const kBuild = "@build@";
const char* const kWhereToReport = "@where@";
}  // namespace terrace
]])
