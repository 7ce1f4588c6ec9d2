# Backups, for the command line and the daemon alike.
trireme_sources(sources *)
add_library(trireme_backup STATIC ${sources})
target_link_libraries(trireme_backup
  PUBLIC trireme_formats trireme_objects
  PRIVATE trireme_warnings absl::random_random nlohmann_json::nlohmann_json)
trireme_seldom_called(trireme_backup)
