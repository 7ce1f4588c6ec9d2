// DecodedSource reads a text from outside piece by piece, as UTF-8
// (TextDecoder), and rejects compressed data.
//
// One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_TEXT_DECODED_SOURCE_H_
#define TRIREME_PROTO_COMMON_TEXT_DECODED_SOURCE_H_

#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/common/text/text_decoder.h"

namespace trireme {

// The text's next piece, valid until the next call; empty: that was all.
using TextSource = absl::AnyInvocable<absl::string_view()>;

class DecodedSource {
 public:
  // Without a source, the text is empty.
  explicit DecodedSource(TextSource source = nullptr)
      : source_(std::move(source)), ended_(source_ == nullptr) {}

  // Valid until the next call. It is empty only at the end, which an error is
  // too.
  absl::string_view Next();
  // Ends the text with this error.
  void Fail(absl::Status why) {
    status_ = std::move(why);
    ended_ = true;
  }

  bool has_ended() const { return ended_; }
  // Errors: InvalidArgument, with a message that continues the words "the
  // input".
  const absl::Status& status() const { return status_; }

 private:
  TextSource source_;
  TextDecoder decoder_;
  bool begun_ = false;
  bool ended_;
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_DECODED_SOURCE_H_
