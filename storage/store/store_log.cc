#include "storage/store/store_log.h"

#include <array>
#include <cstdio>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {

void StoreLog::Logv(const char* format, va_list arguments) {
  Logv(rocksdb::InfoLogLevel::INFO_LEVEL, format, arguments);
}

void StoreLog::Logv(rocksdb::InfoLogLevel level, const char* format,
                    va_list arguments) {
  if (level < GetInfoLogLevel()) return;
  std::array<char, 500> text;
  std::vsnprintf(text.data(), text.size(), format, arguments);
  // As it is meant to be: options_files.h.
  if (absl::StrContains(text.data(), "persist options")) return;
  // Store::Rewrite needs it. The family's own option changes with each flush.
  if (absl::StrContains(text.data(), "`CompactionOptions::compression`"))
    return;
  const bool is_error = level >= rocksdb::InfoLogLevel::ERROR_LEVEL;
  Log(is_error ? LogLevel::kError : LogLevel::kWarning,
      absl::StrCat("store: RocksDB: ", text.data()));
}

}  // namespace trireme
