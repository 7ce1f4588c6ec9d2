// The command line of `trireme put`.
#ifndef TRIREME_CLIENT_CLI_RECORDS_PUT_OPTIONS_H_
#define TRIREME_CLIENT_CLI_RECORDS_PUT_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/header.h"
#include "proto/common/text/field_path.h"

namespace trireme::cli {

inline constexpr size_t kKeyCharactersMax = 256;
// No stream accepts a larger record.
inline constexpr size_t kRecordBytesMax = 10 << 20;

struct PutOptions {
  enum class Input {
    kStandardInput,  // No option names the input.
    kData,
    kLines,
    kCsv,
    kJson,
  };

  std::string stream;
  Input input = Input::kStandardInput;
  std::string data;
  std::optional<std::string> data_file;
  std::string file =
      "-";  // Of --lines, --csv or --json; "-" is standard input.

  std::string key;
  int key_field = 0;
  std::optional<FieldPath> key_json;
  std::optional<std::string> key_column;
  bool random_key = false;
  bool no_key = false;
  std::string hash_key;
  std::vector<client::Header> headers;  // Of every record.

  std::optional<char> delimiter;  // Empty: detected in the header.
  uint64_t header_line = 0;       // 0: the first line that is not blank.
  bool as_json = false;
  bool force = false;

  std::string delivery;  // A key of kDeliveries, or empty.
  bool dry_run = false;
  bool aggregate = false;
  bool compress = true;
  bool unordered = false;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_RECORDS_PUT_OPTIONS_H_
