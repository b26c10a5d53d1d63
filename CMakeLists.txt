cmake_minimum_required(VERSION 3.25)
project(terrace VERSION 0.5.0 LANGUAGES CXX)
option(BUILD_TESTING "Build the tests" ON)
option(TERRACE_MIMALLOC "Allocate with mimalloc, which makes large plans faster" ON)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_OPTIMIZE_DEPENDENCIES ON) # a library is compiled without waiting for those below it
add_compile_options(-Wall -Wextra)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  # The optimiser reports overlaps and overflows in correct uses of std::string (GCC bug 105651).
  add_compile_options(-Wno-restrict
    "$<$<CONFIG:Release>:-Wno-array-bounds;-Wno-stringop-overflow;-Wno-stringop-overread>")
endif()
# The flags of dpkg-buildflags with hardening=+all, and libstdc++'s checks of bounds. GCC builds PIE by default.
add_compile_options("$<$<CONFIG:Release>:-fstack-protector-strong;-Wformat;-Werror=format-security>")
add_compile_definitions("$<$<CONFIG:Release>:_FORTIFY_SOURCE=2;_GLIBCXX_ASSERTIONS>")
add_link_options("$<$<CONFIG:Release>:LINKER:-z,relro,-z,now>")

find_package(CURL REQUIRED)
find_package(fmt REQUIRED)
find_package(ICU REQUIRED COMPONENTS uc)
find_package(LibArchive REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(pugixml REQUIRED)
find_package(ZLIB REQUIRED)
find_path(TOMLPLUSPLUS_FOLDER toml++/toml.h REQUIRED) # used as a header-only library
find_package(PkgConfig REQUIRED)
foreach(package libcrypt libnghttp2 mpfr ncursesw re2 yaml-cpp)
  pkg_check_modules(${package} REQUIRED IMPORTED_TARGET ${package})
endforeach()
pkg_check_modules(libgvc REQUIRED libgvc) # for its headers: the command that draws loads the library

include(cmake/compile_time.cmake)
include(cmake/build_info.cmake)
include(cmake/embed.cmake)

# terrace_library(NAME [LIBRARY...] [SOURCES GLOB...]): a layer of docs/internals/architecture.md, and the libraries that
# it may include. Its sources are those in src/NAME and the folders below it, unless SOURCES names them.
function(terrace_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" SOURCES)
  if(arg_SOURCES)
    file(GLOB sources CONFIGURE_DEPENDS ${arg_SOURCES})
  else()
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/${name}/*.cpp)
  endif()
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC src)
  target_link_libraries(${name} PUBLIC ${arg_UNPARSED_ARGUMENTS})
  terrace_unity_build(${name})
endfunction()

terrace_library(base CURL::libcurl fmt::fmt nlohmann_json::nlohmann_json OpenSSL::SSL ZLIB::ZLIB)
target_link_libraries(base PRIVATE PkgConfig::re2)
terrace_library(pki base)
terrace_library(diag base ICU::uc)
terrace_library(hcl diag)
terrace_library(lang hcl pki PkgConfig::libcrypt PkgConfig::mpfr PkgConfig::re2 PkgConfig::yaml-cpp)
terrace_library(config lang)
terrace_library(modules config LibArchive::LibArchive PkgConfig::re2)
terrace_library(schema lang)
terrace_library(state config schema)
terrace_library(plan state)
terrace_library(apply plan)
terrace_library(json_format plan)
terrace_library(tftest apply)
terrace_library(providers state pki)
terrace_library(plugins modules providers PkgConfig::libnghttp2)
terrace_library(stacks plan apply)
terrace_library(aws base pugixml::pugixml PkgConfig::re2 SOURCES src/aws/*.cpp)
terrace_library(aws_provider aws schema SOURCES src/aws/provider/*.cpp src/aws/types/*.cpp src/aws/types/*/*.cpp)
terrace_library(backends state aws_provider)
terrace_library(compose base PkgConfig::re2 PkgConfig::yaml-cpp)
terrace_library(records aws)
terrace_library(docker aws compose)
terrace_library(app docker records pki)
terrace_library(node app PkgConfig::libnghttp2)
terrace_library(lab node)
terrace_library(cluster stacks node backends providers resolv LibArchive::LibArchive)
target_include_directories(cluster SYSTEM PRIVATE ${TOMLPLUSPLUS_FOLDER})
terrace_library(cli cluster json_format lab plugins tftest PkgConfig::ncursesw)
target_link_libraries(node PUBLIC build_info) # not base: each commit would link every test program again
terrace_share_templates()

include(cmake/generated.cmake)

# These layers mostly wait for the network. Optimised for size, they compile in three quarters of the time.
# With cli among them, large plans take 5% longer.
foreach(layer modules plugins tftest aws_provider backends compose records docker app node lab cluster)
  target_compile_options(${layer} PRIVATE $<$<CONFIG:Release>:-Os>)
endforeach()

# The operator's program. A package puts the libraries that it brings into lib/terrace. The path is an RPATH, not a
# RUNPATH, so that it also holds for the libraries that these need.
add_executable(terrace src/main.cpp)
target_link_libraries(terrace PRIVATE cli aws_models)
set_target_properties(terrace PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/terrace" BUILD_WITH_INSTALL_RPATH ON)
target_link_options(terrace PRIVATE -Wl,--disable-new-dtags)
if(TERRACE_MIMALLOC)
  find_package(mimalloc REQUIRED)
  target_sources(terrace PRIVATE src/allocator.cpp)
  target_link_libraries(terrace PRIVATE mimalloc)
endif()

# The health check of public tasks. The agent has it within itself.
add_executable(probe src/probe.cpp src/node/apps/tasks/listeners.cpp)
target_include_directories(probe PRIVATE src)
target_compile_options(probe PRIVATE -fno-sanitize=all)
target_link_options(probe PRIVATE -fno-sanitize=all -static -s LINKER:--gc-sections)
terrace_embed(embedded_probe terrace::node::embedded_probe ${PROJECT_BINARY_DIR} ${PROJECT_BINARY_DIR}/probe)
add_dependencies(embedded_probe probe)

# The agent, and the archive in which nodes get it with its libraries.
add_executable(terraced src/terraced.cpp)
target_link_libraries(terraced PRIVATE node aws_models embedded_probe)
set(agent_archive terraced.tar.gz)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  set(agent_archive terraced-arm64.tar.gz)
endif()
add_custom_command(OUTPUT ${agent_archive}
  COMMAND ${PROJECT_SOURCE_DIR}/tools/pack-agent $<TARGET_FILE:terraced> ${agent_archive} ${CMAKE_SYSROOT}
  DEPENDS terraced tools/pack-agent VERBATIM)
add_custom_target(agent ALL DEPENDS ${agent_archive})

install(TARGETS terrace)
install(TARGETS terraced RUNTIME COMPONENT terraced)
install(FILES ${PROJECT_BINARY_DIR}/${agent_archive} DESTINATION share/terrace OPTIONAL)
install(FILES LICENSE DESTINATION share/doc/terrace RENAME copyright)
# Man pages and completion come from the program's own help. A cross build names a program that runs here.
set(TERRACE_HERE $<TARGET_FILE:terrace> CACHE STRING "A terrace that this machine can run")
install(CODE "execute_process(COMMAND \"${PROJECT_SOURCE_DIR}/tools/reference\" install \"${TERRACE_HERE}\"
  \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share\" COMMAND_ERROR_IS_FATAL ANY)")

if(BUILD_TESTING)
  enable_testing()
  add_subdirectory(tests)
  include(cmake/lint.cmake)
endif()
