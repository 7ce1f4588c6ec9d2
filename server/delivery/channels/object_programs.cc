#include "server/delivery/channels/object_programs.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "proto/common/processes/child_process.h"
#include "server/delivery/channels/piped_object.h"
#include "server/delivery/parquet/duckdb_command.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {

absl::StatusOr<ProgramCommand> FindTransformer(const std::string& folder,
                                               absl::string_view name) {
  if (folder.empty()) {
    return absl::NotFoundError(
        "this node has no transformer directory; set `transformers` in its "
        "configuration, or --transformers with --dev");
  }
  // So it is in the folder.
  if (!IsResourceName(name) || name == "." || name == "..")
    return absl::NotFoundError(
        absl::StrCat("'", name,
                     "' is not a valid transformer name; use the name of a "
                     "file in the `transformers` directory"));
  ASSIGN_OR_RETURN(std::string path,
                   FindProgram(absl::StrCat(folder, "/", name)));
  return ProgramCommand{std::move(path)};
}

absl::StatusOr<std::string> FindParquetWriter(const DeliveryTools& tools) {
  ASSIGN_OR_RETURN(std::string path, FindDuckdb());
  const absl::StatusOr<std::string> version =
      RunProgram({path, "--version"}, "", tools);
  if (IsProgramFailure(version.status()))
    return absl::UnavailableError(version.status().message());
  RETURN_IF_ERROR(version.status());
  RETURN_IF_ERROR(CheckDuckdbVersion(path, *version));
  return path;
}

}  // namespace trireme
