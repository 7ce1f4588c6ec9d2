# Text from outside, for the server and the command line alike.
add_library(trireme_text STATIC
  byte_size.cc
  closest_word.cc
  csv_reader.cc
  decoded_source.cc
  json_splitter.cc
  line_reader.cc
  packed_format.cc
  text_decoder.cc
  text_place.cc
  time_text.cc
)
target_link_libraries(trireme_text
  PUBLIC absl::any_invocable absl::span absl::status absl::strings absl::time
  PRIVATE trireme_warnings absl::str_format)
