#include "server/aws/intake/json_array.h"

#include "absl/strings/str_cat.h"
#include "proto/common/text/text_place.h"
#include "rapidjson/memorystream.h"
#include "rapidjson/reader.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// One value, without recursion, from where the stream stands.
constexpr unsigned kOneValue = rapidjson::kParseStopWhenDoneFlag |
                               rapidjson::kParseIterativeFlag |
                               rapidjson::kParseValidateEncodingFlag |
                               rapidjson::kParseNumbersAsStringsFlag;

absl::Status MalformedArray(absl::string_view text, size_t at) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the body starts with [ but is not a valid "
                                "JSON array: syntax error at ",
                                PlaceIn(text, at)));
}

}  // namespace

absl::StatusOr<std::vector<absl::string_view>> SplitJsonArray(
    absl::string_view text) {
  rapidjson::MemoryStream in(text.data(), text.size());
  rapidjson::BaseReaderHandler<> ignore;
  rapidjson::Reader reader;
  std::vector<absl::string_view> elements;
  const auto take = [&](char expected) {
    rapidjson::SkipWhitespace(in);
    if (in.Peek() != expected) return false;
    in.Take();
    return true;
  };
  if (!take('[')) return MalformedArray(text, in.Tell());
  if (!take(']')) {
    do {
      rapidjson::SkipWhitespace(in);
      const size_t begin = in.Tell();
      if (!reader.Parse<kOneValue>(in, ignore)) {
        return MalformedArray(text, reader.GetErrorOffset());
      }
      elements.push_back(text.substr(begin, in.Tell() - begin));
    } while (take(','));
    if (!take(']')) return MalformedArray(text, in.Tell());
  }
  rapidjson::SkipWhitespace(in);
  if (in.Tell() != text.size()) return MalformedArray(text, in.Tell());
  return elements;
}

}  // namespace trireme
