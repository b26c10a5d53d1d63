# The target `tidy` runs clang-tidy on the new C++ files, in groups like the unity build's. Each has a stamp file,
# so a group is read again only after a change of one of its files or of a header that it includes.
execute_process(COMMAND ${PROJECT_SOURCE_DIR}/tools/new-files OUTPUT_VARIABLE files ERROR_QUIET)
string(REPLACE "\n" ";" files "${files}")
list(FILTER files INCLUDE REGEX "\\.(cpp|h)$")
terrace_group_files(tidy ${files})

foreach(group ${tidy})
  set(stamp ${PROJECT_BINARY_DIR}/tidy/${group})
  add_custom_command(OUTPUT ${stamp} COMMAND ${PROJECT_SOURCE_DIR}/tools/tidy ${stamp} ${tidy_${group}}
    DEPENDS .clang-tidy tools/tidy DEPFILE ${stamp}.d COMMENT "clang-tidy ${group}" VERBATIM)
  list(APPEND stamps ${stamp})
endforeach()
add_custom_target(tidy DEPENDS ${stamps})
