# Backups, for the command line and the daemon alike.
add_library(trireme_backup STATIC
  backup_check.cc
  backup_chunks.cc
  backup_index.cc
  backup_leftovers.cc
  backup_parts.cc
  backup_prune.cc
  key_wrappings.cc
  queue_progress.cc
  restore_point.cc
  restored_catalog.cc
  run_choice.cc
  run_writer.cc
)
target_link_libraries(trireme_backup
  PUBLIC trireme_formats trireme_objects
  PRIVATE trireme_warnings absl::random_random nlohmann_json::nlohmann_json)
trireme_seldom_called(trireme_backup)
