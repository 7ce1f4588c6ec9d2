#include "server/delivery/parquet/json_tree.h"

#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "proto/common/text/utf8.h"
#include "rapidjson/error/en.h"
#include "rapidjson/reader.h"

namespace trireme {
namespace {

constexpr size_t kExcerptBytesMax = 60;
constexpr unsigned kTreeParseFlags =
    rapidjson::kParseInsituFlag | rapidjson::kParseNumbersAsStringsFlag;

// Receives RapidJSON's events.
class TreeBuilder
    : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, TreeBuilder> {
 public:
  explicit TreeBuilder(std::vector<JsonNode>* nodes) : nodes_(nodes) {}

  bool Null() { return Add(JsonNode::Kind::kNull, "null"); }
  bool Bool(bool value) {
    return Add(JsonNode::Kind::kBoolean, value ? "true" : "false");
  }
  bool RawNumber(const char* text, unsigned bytes, bool /*copy*/) {
    return Add(JsonNode::Kind::kNumber, {text, bytes});
  }
  bool String(const char* text, unsigned bytes, bool /*copy*/) {
    return IsText({text, bytes}) && Add(JsonNode::Kind::kString, {text, bytes});
  }
  bool Key(const char* text, unsigned bytes, bool /*copy*/) {
    key_ = {text, bytes};
    return IsText(key_);
  }
  bool StartObject() { return Open(JsonNode::Kind::kObject); }
  bool StartArray() { return Open(JsonNode::Kind::kArray); }
  bool EndObject(unsigned /*count*/) { return Close(); }
  bool EndArray(unsigned /*count*/) { return Close(); }

  // Why the parser stopped.
  absl::Status error() const {
    return absl::InvalidArgumentError(
        problem_.empty() ? "the record is not valid JSON" : problem_);
  }

 private:
  // An escape can also stand for half of a surrogate pair.
  bool IsText(absl::string_view text) {
    if (IsUtf8(text)) return true;
    problem_ = "the record contains a string that is not valid Unicode";
    return false;
  }
  bool Add(JsonNode::Kind kind, absl::string_view text) {
    if (nodes_->size() == JsonTree::kValuesMax) {
      problem_ = absl::StrCat("the record has more than ", JsonTree::kValuesMax,
                              " values");
      return false;
    }
    nodes_->push_back({kind, 1, std::exchange(key_, {}), text});
    return true;
  }
  bool Open(JsonNode::Kind kind) {
    if (depth_ == JsonTree::kDepthMax) {
      problem_ = absl::StrCat("the record is nested more than ",
                              JsonTree::kDepthMax, " levels deep");
      return false;
    }
    open_[depth_++] = nodes_->size();
    return Add(kind, "");
  }
  bool Close() {
    const size_t index = open_[--depth_];
    (*nodes_)[index].size = static_cast<uint32_t>(nodes_->size() - index);
    return true;
  }

  std::vector<JsonNode>* const nodes_;
  std::array<size_t, JsonTree::kDepthMax> open_ = {};
  size_t depth_ = 0;
  absl::string_view key_;
  std::string problem_;
};

}  // namespace

const JsonNode* JsonNode::Find(absl::string_view name) const {
  for (const JsonNode& field : *this) {
    if (field.key == name) return &field;
  }
  return nullptr;
}

absl::Status JsonTree::Parse(absl::string_view json) {
  text_.assign(json.data(), json.size());
  nodes_.clear();
  TreeBuilder builder(&nodes_);
  rapidjson::InsituStringStream in(text_.data());
  // The parser takes a zero byte for the end.
  if (!rapidjson::Reader().Parse<kTreeParseFlags>(in, builder).IsError() &&
      in.Tell() == json.size())
    return absl::OkStatus();
  return builder.error();
}

absl::Status JsonTree::ParseSequence(absl::string_view json) {
  text_.assign(json.data(), json.size());
  nodes_.clear();
  TreeBuilder builder(&nodes_);
  rapidjson::InsituStringStream in(text_.data());
  rapidjson::Reader reader;
  constexpr unsigned kFlags =
      kTreeParseFlags | rapidjson::kParseStopWhenDoneFlag;
  builder.StartArray();
  for (rapidjson::SkipWhitespace(in); in.Tell() < json.size();
       rapidjson::SkipWhitespace(in)) {
    const rapidjson::ParseResult parsed = reader.Parse<kFlags>(in, builder);
    if (parsed.Code() == rapidjson::kParseErrorTermination)
      return builder.error();
    if (parsed.IsError()) {
      return absl::InvalidArgumentError(
          absl::StrCat(builder.error().message(), ": at byte ", parsed.Offset(),
                       ": ", rapidjson::GetParseError_En(parsed.Code())));
    }
  }
  builder.EndArray(0);
  return absl::OkStatus();
}

void AppendJsonString(absl::string_view text, std::string* out) {
  out->push_back('"');
  size_t copied = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte >= ' ' && byte != '"' && byte != '\\') continue;
    out->append(text.data() + copied, i - copied);
    copied = i + 1;
    constexpr absl::string_view kEscaped = "\"\\\n\r\t\b\f";
    const size_t known = kEscaped.find(text[i]);
    if (known == absl::string_view::npos) {
      absl::StrAppendFormat(out, "\\u%04x", byte);
    } else {
      out->append({'\\', "\"\\nrtbf"[known]});
    }
  }
  out->append(text.data() + copied, text.size() - copied);
  out->push_back('"');
}

void AppendJsonText(const JsonNode& node, std::string* out) {
  if (node.kind == JsonNode::Kind::kString)
    return AppendJsonString(node.text, out);
  const bool is_object = node.kind == JsonNode::Kind::kObject;
  if (!is_object && node.kind != JsonNode::Kind::kArray)
    return absl::StrAppend(out, node.text);
  out->push_back(is_object ? '{' : '[');
  for (const JsonNode& child : node) {
    if (&child != &node + 1) out->push_back(',');
    if (is_object) {
      AppendJsonString(child.key, out);
      out->push_back(':');
    }
    AppendJsonText(child, out);
  }
  out->push_back(is_object ? '}' : ']');
}

std::string JsonExcerpt(const JsonNode& node) {
  std::string text;
  AppendJsonText(node, &text);
  const absl::string_view start = Utf8Prefix(text, kExcerptBytesMax);
  return absl::StrCat(start, start.size() < text.size() ? "..." : "");
}

}  // namespace trireme
