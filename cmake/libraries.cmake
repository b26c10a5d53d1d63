# The libraries of others. Only the C library, OpenSSL, mimalloc and ICU's tables are shared: each shared library adds to every start, and
# a program takes a small part of most of them. OpenSSL is shared so that it gets the system's updates (src/lazy_openssl.cpp).
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(GTest REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(GRAPHVIZ REQUIRED libgvc) # loaded by the command that draws
find_library(MIMALLOC mimalloc REQUIRED) # Debian has it only as a shared library
find_path(FMT_HEADERS fmt/format-inl.h REQUIRED) # src/base/fmt_instances.cpp compiles the rest of it
if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
  add_link_options(-static-libstdc++ -static-libgcc)
endif()

# static_library(NAME [NEEDED...]): the target static::NAME, for libNAME.a and what that needs.
function(static_library name)
  find_library(${name}_ARCHIVE lib${name}.a REQUIRED)
  add_library(static::${name} STATIC IMPORTED)
  set_target_properties(static::${name} PROPERTIES IMPORTED_LOCATION ${${name}_ARCHIVE} INTERFACE_LINK_LIBRARIES "${ARGN}")
endfunction()

foreach(name acl bz2 crypt gmp lzma nettle nghttp2 pugixml re2 tinfo unistring yaml-cpp z zstd)
  static_library(${name})
endforeach()
static_library(archive static::acl static::bz2 static::lzma static::nettle static::z static::zstd)
static_library(idn2 static::unistring)
static_library(mpfr static::gmp)
static_library(ncursesw static::tinfo)
static_library(formw static::ncursesw)

find_library(ICU_TABLES icudata REQUIRED)
add_library(icu_tables STATIC ${PROJECT_SOURCE_DIR}/src/icu_tables.cpp)
target_compile_options(icu_tables PRIVATE -fPIC)
target_link_libraries(icu_tables INTERFACE ${ICU_TABLES})
file(STRINGS ${CMAKE_SYSROOT}/usr/include/unicode/uvernum.h icu_version REGEX "^#define U_ICU_VERSION_MAJOR_NUM ")
string(REGEX MATCH "[0-9]+$" icu_version "${icu_version}")
target_link_options(icu_tables INTERFACE -Wl,--wrap=icudt${icu_version}_dat)
static_library(icuuc icu_tables)

# libcurl without the protocols and features that terrace never uses.
static_library(curl http_only static::idn2 static::nghttp2 static::z static::zstd OpenSSL::SSL)
add_custom_command(OUTPUT absent_protocols.cpp COMMAND ${PROJECT_SOURCE_DIR}/tools/absent-protocols ${curl_ARCHIVE} absent_protocols.cpp
  DEPENDS ${curl_ARCHIVE} ${PROJECT_SOURCE_DIR}/tools/absent-protocols VERBATIM)
add_library(http_only STATIC ${PROJECT_BINARY_DIR}/absent_protocols.cpp)
