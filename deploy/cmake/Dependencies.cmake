# Every dependency of Trireme, with the reason and the licence.
# deploy/packages.sh installs Debian's packages by the names given here, and
# deploy/pinned/packages.txt has the versions of the pinned build.
find_package(PkgConfig QUIET)
if(NOT PKG_CONFIG_FOUND)
  message(FATAL_ERROR
    "pkg-config is missing. Install it with: apt-get install pkg-config")
endif()

# trireme_find(<package> <minimum version or ""> <Debian packages> [options])
macro(trireme_find package minimum debian)
  find_package(${package} ${minimum} QUIET ${ARGN})
  if(NOT ${package}_FOUND)
    message(FATAL_ERROR
      "${package} ${minimum} or newer is missing. "
      "Install it with: apt-get install ${debian}")
  endif()
endmacro()

function(trireme_find_pkg target module minimum debian)
  pkg_check_modules(${target} QUIET IMPORTED_TARGET GLOBAL
                    "${module}>=${minimum}")
  if(NOT ${target}_FOUND)
    message(FATAL_ERROR
      "${module} ${minimum} or newer is missing. "
      "Install it with: apt-get install ${debian}")
  endif()
endfunction()

find_package(Threads REQUIRED)
# Status, containers, time, strings (Apache-2.0).
trireme_find(absl "" libabsl-dev CONFIG)
# MD5 of partition keys, AWS signatures, OpenID Connect tokens, TLS (Apache-2.0).
trireme_find(OpenSSL 3.0 libssl-dev)
# Wire contracts and RPC (BSD-3-Clause, Apache-2.0). The server reads .proto
# files, too, which are people's schemas: the headers for that are libprotoc-dev's.
# Only a current Protobuf's own package knows that it needs Abseil.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  trireme_find(Protobuf 3.21 "libprotobuf-dev libprotoc-dev protobuf-compiler")
endif()
trireme_find(gRPC 1.51 "libgrpc++-dev protobuf-compiler-grpc" CONFIG)
# Compression of records, in the log, in RocksDB and by clients, and of HTTP
# bodies (BSD-3-Clause or GPL-2.0).
trireme_find_pkg(ZSTD libzstd 1.5 libzstd-dev)
# The tree of a request's members; JSON of --output json (MIT).
trireme_find(nlohmann_json 3.11 nlohmann-json3-dev CONFIG)
if(TRIREME_CLIENT_ONLY)
  return()
endif()

# Logging (MIT).
trireme_find(spdlog 1.10 libspdlog-dev CONFIG)
# CRC32C, and the CRC32 of event streams, with SSE4.2/PCLMUL (BSD-3-Clause).
trireme_find_pkg(ISAL libisal 2.30 libisal-dev)
# Shard logs and tables (Apache-2.0 or GPL-2.0). Asked for 7.8 it refuses 9.10:
# its package holds every major version for another library.
trireme_find(RocksDB "" librocksdb-dev CONFIG)
if(RocksDB_VERSION VERSION_LESS 7.8)
  message(FATAL_ERROR "RocksDB is ${RocksDB_VERSION}; 7.8 or newer is needed.")
endif()
# Bodies of HTTP that are gzip or deflate, as agents send them; gRPC needs it too
# (Zlib).
trireme_find(ZLIB 1.2 zlib1g-dev)
# Requests to S3, signed, through proxies too, and downloads of the public keys
# of token issuers (curl).
trireme_find_pkg(CURL libcurl 7.88 libcurl4-openssl-dev)
# The XML responses of S3 and STS (MIT).
trireme_find_pkg(PUGIXML pugixml 1.12 libpugixml-dev)
# Configuration files (MIT).
trireme_find(yaml-cpp 0.7 libyaml-cpp-dev CONFIG)
# The Kinesis endpoint: sockets and TLS (Asio), HTTP/1.1 (Beast), which also
# parses Lambda's runtime API; headers only (BSL-1.0).
trireme_find(Boost 1.74 libboost-dev CONFIG)
# HTTP/2 of the Kinesis endpoint (MIT).
trireme_find_pkg(NGHTTP2 libnghttp2 1.52 libnghttp2-dev)
# CBOR of the Kinesis endpoint: nlohmann-json cannot write tagged times, and its
# reader recurses as deep as its input says (MIT).
trireme_find_pkg(LIBCBOR libcbor 0.8 libcbor-dev)
# JSON of the Kinesis endpoint, read and written by megabytes (nlohmann-json goes
# character by character); headers only (MIT).
trireme_find(RapidJSON 1.1 rapidjson-dev)
# JSON Schemas' patterns and searches of records, in linear time; gRPC needs it
# too (BSD-3-Clause). Its pkg-config file has no real version.
trireme_find_pkg(RE2 re2 0 libre2-dev)
# Command line (BSD-3-Clause).
trireme_find_pkg(CLI11 CLI11 2.1 libcli11-dev)
# The database that client/examples/order_enrichment writes to, and nothing else
# (public domain).
trireme_find_pkg(SQLITE sqlite3 3.40 libsqlite3-dev)
# DuckDB (MIT) is no library here: nodes run its program to write Parquet files.
# deploy/fetch_duckdb pins the version that the packages include.
# The Python library (client/python/pyproject.toml) needs grpcio for its calls
# and googleapis-common-protos for their errors (Apache-2.0), and protobuf and
# zstandard for records (BSD-3-Clause). flit_core builds it (BSD-3-Clause). For
# the same jobs, the Go library (client/go/go.mod) needs grpc and genproto
# (Apache-2.0), and protobuf and klauspost/compress (BSD-3-Clause).
if(BUILD_TESTING)
  # Unit tests (BSD-3-Clause).
  trireme_find(GTest 1.12 "libgtest-dev libgmock-dev" CONFIG)
  # The threads of simulated nodes, as coroutines (BSL-1.0).
  trireme_find(Boost 1.74 libboost-context-dev CONFIG COMPONENTS context)
  # Micro benchmarks in tests/bench (Apache-2.0).
  trireme_find(benchmark 1.7 libbenchmark-dev CONFIG)
  # Python 3 (PSF-2.0) runs tests/production. tests/tidy/lint installs Ruff and
  # ESLint (MIT), TypeScript (Apache-2.0) and ShellCheck (GPL-3.0).
  # tests/compat/install unpacks nginx (BSD-2-Clause) and HAProxy (GPL-2.0 or
  # later), to test the settings in deploy/proxies.
endif()
