#include "server/aws/protocol/put_records_scanner.h"

#include <algorithm>
#include <string>
#include <utility>

#include "proto/common/text/utf8.h"
#include "server/aws/protocol/base64.h"
#include "server/aws/protocol/message_writer.h"
#include "server/base/limits/limits.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

// Each method returns false when the body is not of the usual form.
class PutRecordsScanner {
 public:
  // `out` has room for as many bytes as the body.
  PutRecordsScanner(absl::string_view body, char* out,
                    std::vector<PutEntry>* entries)
      : rest_(body), out_(out), entries_(entries) {}

  bool TakeRequest(nlohmann::json* message) {
    const bool is_whole = TakeObject([&](absl::string_view name) {
      if (name == "Records") return entries_->empty() && TakeRecords();
      absl::string_view value;
      if ((name != "StreamName" && name != "StreamARN" && name != "StreamId") ||
          !TakeText(&value))
        return false;
      (*message)[std::string(name)] = std::string(value);
      return true;
    });
    SkipSpace();
    return is_whole && rest_.empty() && !entries_->empty();
  }

 private:
  void SkipSpace() {
    while (!rest_.empty() && (rest_[0] == ' ' || rest_[0] == '\n' ||
                              rest_[0] == '\r' || rest_[0] == '\t'))
      rest_.remove_prefix(1);
  }

  bool Take(char token) {
    SkipSpace();
    if (rest_.empty() || rest_[0] != token) return false;
    rest_.remove_prefix(1);
    return true;
  }

  // The caller must reject a backslash, which may escape the closing quote.
  bool TakeQuoted(absl::string_view* text) {
    if (!Take('"')) return false;
    const size_t end = rest_.find('"');
    if (end == absl::string_view::npos) return false;
    *text = rest_.substr(0, end);
    rest_.remove_prefix(end + 1);
    return true;
  }

  bool TakeText(absl::string_view* text) {
    absl::string_view quoted;
    if (!TakeQuoted(&quoted) || NeedsJsonEscapes(quoted) || !IsUtf8(quoted))
      return false;
    *text = {out_, quoted.size()};
    out_ = std::copy(quoted.begin(), quoted.end(), out_);
    return true;
  }

  bool TakeData(absl::string_view* data) {
    absl::string_view quoted;
    if (!TakeQuoted(&quoted)) return false;
    const std::optional<size_t> size = TryDecodeBase64(quoted, out_);
    if (!size.has_value() || *size > kDataBytesMax) return false;
    *data = {out_, *size};
    out_ += *size;
    return true;
  }

  template <typename TakeValue>
  bool TakeObject(TakeValue take_value) {
    if (!Take('{')) return false;
    do {
      absl::string_view name;
      if (!TakeQuoted(&name) || !Take(':') || !take_value(name)) return false;
    } while (Take(','));
    return Take('}');
  }

  bool TakeRecords() {
    if (!Take('[')) return false;
    do {
      if (entries_->size() == kPutRecordsMax ||
          !TakeRecord(&entries_->emplace_back()))
        return false;
    } while (Take(','));
    return Take(']');
  }

  bool TakeRecord(PutEntry* entry) {
    bool has_data = false;
    const bool is_whole = TakeObject([&](absl::string_view name) {
      if (name == "Data") {
        has_data = true;
        return TakeData(&entry->data);
      }
      if (name == "PartitionKey") {
        return TakeText(&entry->partition_key) &&
               !entry->partition_key.empty() &&
               Utf8Characters(entry->partition_key) <=
                   kPartitionKeyCharactersMax;
      }
      return name == "ExplicitHashKey" && TakeText(&entry->explicit_hash_key) &&
             IsHashKey(entry->explicit_hash_key);
    });
    return is_whole && has_data;
  }

  absl::string_view rest_;
  char* out_;
  std::vector<PutEntry>* const entries_;
};

}  // namespace

std::optional<nlohmann::json> ScanPutRecords(absl::string_view body,
                                             ScannedRecords* records) {
  ScannedRecords scanned{std::make_unique_for_overwrite<char[]>(body.size()),
                         {}};
  nlohmann::json message = nlohmann::json::object();
  if (!PutRecordsScanner(body, scanned.bytes.get(), &scanned.entries)
           .TakeRequest(&message))
    return std::nullopt;
  message["Records"][0]["Data"] = "";
  *records = std::move(scanned);
  return message;
}

}  // namespace trireme
