# Worked examples (README.md): programs that users copy from.
# tests/production/examples_test.py runs them.
add_library(trireme_example_setup STATIC setup.cc)
target_link_libraries(trireme_example_setup
  PUBLIC trireme_client nlohmann_json::nlohmann_json PkgConfig::CLI11
  PRIVATE trireme_warnings)

add_executable(ad_conversion
  ad_conversion/ad_traffic.cc
  ad_conversion/conversion_board.cc
  ad_conversion/conversion_join.cc
  ad_conversion/main.cc
  ad_conversion/window_counts.cc
)
target_link_libraries(ad_conversion
  PRIVATE trireme_example_setup trireme_warnings)

add_executable(order_enrichment
  order_enrichment/enriched_items.cc
  order_enrichment/enrichment.cc
  order_enrichment/lookup_tables.cc
  order_enrichment/main.cc
  order_enrichment/shop.cc
)
target_link_libraries(order_enrichment
  PRIVATE trireme_example_setup trireme_warnings PkgConfig::SQLITE)

trireme_seldom_called(trireme_example_setup ad_conversion order_enrichment)
