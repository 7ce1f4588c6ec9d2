#include "storage/base/logging.h"

#include <string>

#include "proto/common/text/control_characters.h"
#include "spdlog/spdlog.h"

namespace trireme {
namespace {

spdlog::level::level_enum LevelOf(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
    case LogLevel::kCritical:
      return spdlog::level::critical;
  }
  return spdlog::level::critical;
}

}  // namespace

void Log(LogLevel level, absl::string_view text) {
  spdlog::logger* const logger = spdlog::default_logger_raw();
  if (!logger->should_log(LevelOf(level))) return;
  const std::string line = EscapeControlCharacters(text);
  logger->log(LevelOf(level), spdlog::string_view_t(line));
}

void EndLogging() { spdlog::shutdown(); }

}  // namespace trireme
