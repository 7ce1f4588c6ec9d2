# Objects in a folder or in S3, for the server and the command line alike.
add_library(trireme_objects STATIC
  aws_profile.cc
  aws_settings.cc
  curl_connection.cc
  folder_store.cc
  object_store.cc
  private_file.cc
  s3_answer.cc
  s3_client.cc
  s3_credential_fetch.cc
  s3_credential_source.cc
  s3_credentials.cc
  s3_place.cc
  s3_retries.cc
  s3_signature.cc
  s3_store.cc
  s3_upload.cc
  xml_text.cc
)
target_link_libraries(trireme_objects
  PUBLIC trireme_crypto absl::function_ref absl::status absl::statusor absl::strings
         absl::synchronization absl::time
  PRIVATE trireme_warnings trireme_processes trireme_text absl::random_random
          nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::CURL
          PkgConfig::PUGIXML)
trireme_seldom_called(trireme_objects)
