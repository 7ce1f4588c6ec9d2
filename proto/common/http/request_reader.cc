#include "proto/common/http/request_reader.h"

#include <boost/beast/http/basic_parser.hpp>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"

namespace trireme {

class RequestReader::Parser : public boost::beast::http::basic_parser<true> {
 public:
  explicit Parser(size_t body_bytes_max) {
    header_limit(kHeadBytesMax);
    body_limit(body_bytes_max);
  }

  PolledRequest request;
  bool expects_continue = false;

 private:
  using Text = boost::beast::string_view;
  using Error = boost::beast::error_code;
  using Field = boost::beast::http::field;

  void on_request_impl(boost::beast::http::verb, Text method, Text target, int,
                       Error&) override {
    request.method.assign(method.data(), method.size());
    request.target.assign(target.data(), target.size());
  }
  void on_field_impl(Field field, Text, Text value, Error& error) override {
    const absl::string_view text(value.data(), value.size());
    if (field == Field::expect) {
      expects_continue = absl::EqualsIgnoreCase(text, "100-continue");
    } else if (field == Field::transfer_encoding &&
               !absl::EqualsIgnoreCase(text, "chunked")) {
      error = boost::beast::http::error::bad_transfer_encoding;
    }
  }
  size_t on_body_impl(Text body, Error&) override {
    request.body.append(body.data(), body.size());
    return body.size();
  }
  size_t on_chunk_body_impl(uint64_t, Text body, Error& error) override {
    return on_body_impl(body, error);
  }
  void on_response_impl(int, Text, int, Error&) override {}
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, Error&) override {}
  void on_chunk_header_impl(uint64_t, Text, Error&) override {}
  void on_finish_impl(Error&) override {}
};

RequestReader::RequestReader(size_t body_bytes_max)
    : body_bytes_max_(body_bytes_max),
      parser_(std::make_unique<Parser>(body_bytes_max)) {}

RequestReader::~RequestReader() = default;

std::optional<PolledRequest> RequestReader::Take() {
  using HttpError = boost::beast::http::error;
  if (parser_ == nullptr) return std::nullopt;
  size_t used = 0;
  boost::beast::error_code error;
  while (!error && used < input_.size() && !parser_->is_done()) {
    used += parser_->put(
        boost::asio::const_buffer(input_.data() + used, input_.size() - used),
        error);
  }
  input_.erase(0, used);
  if (error == HttpError::need_more) {
    // Beast does not limit the lines of a chunked body.
    if (input_.size() <= kHeadBytesMax) return std::nullopt;
    error = HttpError::header_limit;
  }
  if (!error && !parser_->is_done()) return std::nullopt;
  PolledRequest request = std::move(parser_->request);
  if (error) {
    request.rejection = 400;
    if (error == HttpError::body_limit) request.rejection = 413;
    if (error == HttpError::header_limit) request.rejection = 431;
    parser_ = nullptr;
  } else {
    request.keep_alive = parser_->keep_alive();
    parser_ = std::make_unique<Parser>(body_bytes_max_);
  }
  return request;
}

bool RequestReader::TakeExpectation() {
  return parser_ != nullptr && parser_->is_header_done() &&
         std::exchange(parser_->expects_continue, false);
}

}  // namespace trireme
