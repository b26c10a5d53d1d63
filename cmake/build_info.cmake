# The library build_info defines the constants of src/base/build_info.h. Every build looks up the commit, and a new one
# recompiles only this library's one source.
set(TERRACE_ADDRESS "" CACHE STRING "Where users report bugs: the project's URL or mail address")
if(NOT TERRACE_ADDRESS MATCHES "^(https?://[-A-Za-z0-9._~:/?#@&+=%]+|[-A-Za-z0-9._+]+@[-A-Za-z0-9.]+)?$")
  message(FATAL_ERROR "Invalid TERRACE_ADDRESS \"${TERRACE_ADDRESS}\". Set a URL or a mail address, or leave it empty.")
endif()

set(build_info_source ${PROJECT_BINARY_DIR}/build_info.cpp)
add_custom_target(write_build_info
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${build_info_source} -DVERSION=${PROJECT_VERSION}
    -DADDRESS=${TERRACE_ADDRESS} -P ${CMAKE_CURRENT_LIST_DIR}/write_build_info.cmake
  BYPRODUCTS ${build_info_source} COMMENT "Looking up the commit" VERBATIM)
add_library(build_info STATIC ${build_info_source})
target_include_directories(build_info PRIVATE ${PROJECT_SOURCE_DIR}/src)
