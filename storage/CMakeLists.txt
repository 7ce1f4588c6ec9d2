add_subdirectory(objects)
add_subdirectory(backup)

# The vocabulary and the formats, without RocksDB, so that the command line can
# read backups.
trireme_sources(sources base/* catalog/* consumer_groups/* queues/* tables/*
  shards/claims shards/producer_row shards/retention shards/shard_table
  state/group_install store/block store/keys tier/tier_object)
add_library(trireme_formats STATIC ${sources})
target_link_libraries(trireme_formats
  PUBLIC absl::status absl::statusor absl::strings absl::time
         absl::flat_hash_map absl::flat_hash_set absl::btree absl::int128
         absl::synchronization absl::cord absl::function_ref absl::core_headers
         trireme_command_proto trireme_records
  PRIVATE trireme_warnings PkgConfig::ISAL OpenSSL::Crypto
          absl::str_format spdlog::spdlog)

# The node's write-ahead log, and the state that committed entries build.
trireme_sources(sources log/* shards/* state/* store/* tier/*)
add_library(trireme_storage STATIC ${sources})
target_link_libraries(trireme_storage
  PUBLIC trireme_formats trireme_objects
  PRIVATE trireme_warnings RocksDB::rocksdb-shared spdlog::spdlog)
