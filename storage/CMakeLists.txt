add_subdirectory(objects)
add_subdirectory(backup)

# The vocabulary and the formats, without RocksDB, so that the command line can
# read backups.
add_library(trireme_formats STATIC
  base/batch_compression.cc
  base/clock.cc
  base/crc32c.cc
  base/entry_payload.cc
  base/errors.cc
  base/file_system.cc
  base/folder_limit.cc
  base/hash_key.cc
  base/logging.cc
  base/machine.cc
  base/monotonic_event.cc
  base/named_thread.cc
  base/producer_stamp.cc
  base/record.cc
  base/sequence_number.cc
  base/shard_id.cc
  base/token_bucket.cc
  base/validation.cc
  catalog/account_settings.cc
  catalog/catalog.cc
  catalog/catalog_commands.cc
  catalog/catalog_decision.cc
  catalog/catalog_tables.cc
  catalog/cell_commands.cc
  catalog/cell_use.cc
  catalog/cells.cc
  catalog/consumer_commands.cc
  catalog/daily_changes.cc
  catalog/recent_moves.cc
  catalog/reshard_commands.cc
  catalog/resharding.cc
  catalog/restore_command.cc
  catalog/retention_commands.cc
  catalog/settings_commands.cc
  catalog/shard_metrics.cc
  catalog/shard_places.cc
  consumer_groups/consumer_group.cc
  consumer_groups/consumer_group_commands.cc
  consumer_groups/consumer_group_rows.cc
  consumer_groups/lease_lineage.cc
  queues/journal_replay.cc
  queues/queue_state.cc
  shards/claims.cc
  shards/producer_row.cc
  shards/retention.cc
  shards/shard_table.cc
  state/group_install.cc
  store/block.cc
  store/keys.cc
  tables/item_tables.cc
  tables/table_commands.cc
  tables/table_rows.cc
)
target_link_libraries(trireme_formats
  PUBLIC absl::status absl::statusor absl::strings absl::time
         absl::flat_hash_map absl::flat_hash_set absl::btree absl::int128
         absl::synchronization absl::cord absl::function_ref absl::core_headers
         trireme_command_proto
  PRIVATE trireme_warnings PkgConfig::ISAL PkgConfig::ZSTD OpenSSL::Crypto
          spdlog::spdlog)

# The node's write-ahead log, and the state that committed entries build.
add_library(trireme_storage STATIC
  log/entry_index.cc
  log/log_frame.cc
  log/log_replay.cc
  log/segment_files.cc
  log/segment_log.cc
  log/segment_scan.cc
  shards/partition_table.cc
  shards/producers.cc
  shards/reclaimer.cc
  shards/rewrite_policy.cc
  shards/shard_commands.cc
  shards/shard_cursor.cc
  shards/shard_log.cc
  shards/stream_sizes.cc
  shards/time_partitions.cc
  shards/written_numbers.cc
  state/digest_reader.cc
  state/state_digest.cc
  state/state_machine.cc
  state/state_machine_consumer_groups.cc
  state/state_machine_digest.cc
  state/state_machine_expiry.cc
  state/state_machine_open.cc
  state/state_machine_producers.cc
  state/state_machine_restore.cc
  state/state_machine_tables.cc
  state/state_machine_transfer.cc
  state/state_transfer.cc
  state/state_watch.cc
  store/block_index.cc
  store/block_sizes.cc
  store/dead_block_filters.cc
  store/flush_compression.cc
  store/held_blocks.cc
  store/held_rows.cc
  store/rocksdb_options.cc
  store/space_reserve.cc
  store/store.cc
  store/store_files.cc
  store/store_log.cc
  store/store_rewrite.cc
  store/store_salvage.cc
  store/store_writer.cc
)
target_link_libraries(trireme_storage
  PUBLIC trireme_formats
  PRIVATE trireme_warnings ${TRIREME_ROCKSDB} spdlog::spdlog)
