// Records in all the forms that channels write: a line is one line, other
// parsers accept what is declared to be JSON, and error lines lose nothing.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "proto/common/check.h"
#include "server/delivery/channels/avro_decoder.h"
#include "server/delivery/channels/error_line.h"
#include "server/delivery/channels/record_line.h"
#include "server/delivery/parquet/column_inference.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/row_encoding.h"
#include "server/delivery/parquet/schema_columns.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::record_line_fuzz {
namespace {

void CheckJsonLine(const std::string& line) {
  CHECK(line.back() == '\n');
  CHECK(std::count(line.begin(), line.end(), '\n') == 1);
  CHECK(nlohmann::json::accept(line));
}

// A channel stores its columns as text, and reads them back.
void CheckColumnList(const Column& columns) {
  const std::string list = ToColumnList(columns);
  const absl::StatusOr<Column> parsed = ParseColumnList(list);
  CHECK(parsed.ok() && ToColumnList(*parsed) == list);
}

void CheckParquetRow(const std::string& json) {
  JsonTree tree;
  if (!tree.Parse(json).ok()) return;
  ColumnInference inference((Column()));
  inference.Observe(tree.root());
  const Column columns = inference.Result();
  CheckColumnList(columns);
  std::string row;
  if (RowEncoder(columns).Append(json, &row).ok()) CheckJsonLine(row);
}

void CheckAvro(const std::string& data) {
  static const auto schema = AvroSchema::Parse(nlohmann::json::parse(R"(
      {"type": "record", "name": "R", "fields": [{"name": "v", "type": [
        "null", "boolean", "long", "float", "double", "string", "R",
        {"type": "int", "logicalType": "date"},
        {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2},
        {"type": "enum", "name": "E", "symbols": ["A", "B"]},
        {"type": "array", "items": "R"}, {"type": "map", "values": "R"}]}]})"));
  CHECK(schema.ok());
  const absl::StatusOr<std::string> json = AvroToJson(schema->root(), data);
  if (json.ok()) CheckJsonLine(*json + "\n");
}

void CheckRecord(const std::string& data) {
  const std::string key = data.substr(0, data.size() / 2);
  const ChannelRecord record{
      .partition_key = key, .sequence_number = "49", .data = data};
  const std::string error = ErrorLineOf(record, key);
  CheckJsonLine(error);
  const absl::StatusOr<RejectedRecord> rejected = ParseErrorLine(error);
  CHECK(rejected.ok() && rejected->data == data);
  ParseErrorLine(data).IgnoreError();
  ParseFirehoseErrorLine(data).IgnoreError();
  const absl::StatusOr<RejectedRecord> failed = ParseFirehoseErrorLine(
      FirehoseErrorLineOf({key, "49", 0, 1, data},
                          {RecordFailure::Stage::kProcessing, "code", "", key},
                          {}, {}, absl::UnixEpoch()));
  CHECK(failed.ok() && failed->data == data);
  for (uint32_t form = 0; form < 6; ++form) {
    Channel channel;
    channel.row.set_format(form % 3);
    channel.row.set_with_metadata(form >= 3);
    channel.row.set_decompression(static_cast<uint32_t>(Packing::kGzip));
    GlueSchemas schemas(nullptr);
    MemoryBudget budget(1U << 30, SystemClock::Get());
    MemoryBudget::Share share(&budget, {});
    BatchMemory memory(&share, {}, /*may_restart=*/true);
    RecordLines lines(&channel, &schemas, &memory);
    const auto found = lines.Of(record);
    if (!found.ok() || form == 1 || form == 2) continue;
    for (const RecordLine& line : *found) {
      CheckJsonLine(line.text);
      CheckParquetRow(line.text);
    }
  }
}

void Fuzz(const uint8_t* bytes, size_t size) {
  const std::string data(reinterpret_cast<const char*>(bytes), size);
  CheckRecord(data);
  CheckAvro(data);
  const auto columns = ColumnsOfSchema(data);
  if (columns.ok()) CheckColumnList(*columns);
}

const FuzzTarget kTarget("record_line_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::record_line_fuzz
