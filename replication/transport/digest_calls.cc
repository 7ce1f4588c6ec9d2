#include "replication/transport/digest_calls.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "grpcpp/client_context.h"
#include "grpcpp/support/sync_stream.h"
#include "replication/transport/grpc_codes.h"
#include "replication/transport/step_thread.h"
#include "replication/transport/wire.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

class PeerDigest : public DigestSource {
 public:
  PeerDigest(Pulls* pulls, std::shared_ptr<v1::Replication::Stub> stub,
             const PeerCaller& self)
      : pulls_(pulls), stub_(std::move(stub)) {
    pulls_->Add(&context_);
    self.AddTo(&context_);
    context_.set_deadline(absl::ToChronoTime(absl::Now() + kTierScanTimeout));
    stream_ = stub_->DigestState(&context_);
  }
  ~PeerDigest() override {
    pulls_->Remove(&context_);
    context_.TryCancel();
  }

  absl::Status Open(GroupId group) {
    v1::DigestStateRequest request;
    request.set_group(group.value());
    ASSIGN_OR_RETURN(const v1::DigestStateResponse response, Ask(request));
    first_ = response.first_index();
    return absl::OkStatus();
  }

  LogIndex first() const override { return first_; }
  void Choose(DigestRange range) override { range_ = std::move(range); }

  absl::StatusOr<DigestStep> Next() override {
    v1::DigestStateRequest request;
    if (range_.has_value()) {
      *request.mutable_range() = EncodeRange(*std::exchange(range_, {}));
    }
    ASSIGN_OR_RETURN(const v1::DigestStateResponse response, Ask(request));
    DigestStep step{.waits = response.waits(), .bytes = response.bytes()};
    if (response.has_digest()) {
      ASSIGN_OR_RETURN(step.digest, DecodeDigest(response.digest()));
    }
    return step;
  }

 private:
  absl::StatusOr<v1::DigestStateResponse> Ask(
      const v1::DigestStateRequest& request) {
    v1::DigestStateResponse response;
    if (stream_->Write(request) && stream_->Read(&response)) return response;
    const grpc::Status status = stream_->Finish();
    return status.ok() ? absl::UnavailableError("the peer ended the call")
                       : FromGrpc(status);
  }

  Pulls* const pulls_;
  const std::shared_ptr<v1::Replication::Stub> stub_;
  grpc::ClientContext context_;
  std::unique_ptr<
      grpc::ClientReaderWriter<v1::DigestStateRequest, v1::DigestStateResponse>>
      stream_;
  LogIndex first_ = 0;
  std::optional<DigestRange> range_;  // Until it is sent.
};

class ServedDigest : public DigestReactor {
 public:
  explicit ServedDigest(const absl::StatusOr<ReplicatedState*>& state)
      : state_(state.value_or(nullptr)) {
    if (state_ == nullptr) {
      Finish(ToGrpc(state.status()));
    } else {
      StartRead(&request_);
    }
  }

  void OnReadDone(bool ok) override {
    if (!ok) return Finish(grpc::Status::OK);
    steps_.Run([this] {
      response_.Clear();
      const absl::Status answered = source_ == nullptr ? Open() : GoOn();
      if (!answered.ok()) return Finish(ToGrpc(answered));
      StartWrite(&response_);
    });
  }
  void OnWriteDone(bool ok) override {
    if (!ok) return Finish(grpc::Status::CANCELLED);
    StartRead(&request_);
  }
  void OnDone() override { delete this; }

 private:
  absl::Status Open() {
    ASSIGN_OR_RETURN(source_, state_->OpenDigest(GroupId(request_.group())));
    response_.set_first_index(source_->first());
    return absl::OkStatus();
  }

  absl::Status GoOn() {
    if (request_.has_range()) source_->Choose(DecodeRange(request_.range()));
    ASSIGN_OR_RETURN(const DigestStep step, source_->Next());
    response_.set_waits(step.waits);
    response_.set_bytes(step.bytes);
    if (step.digest.has_value()) {
      *response_.mutable_digest() = EncodeDigest(*step.digest);
    }
    return absl::OkStatus();
  }

  // Set at construction.
  ReplicatedState* const state_;

  v1::DigestStateRequest request_;
  v1::DigestStateResponse response_;
  std::unique_ptr<DigestSource> source_;
  StepThread steps_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<DigestSource>> OpenPeerDigest(
    Pulls* pulls, std::shared_ptr<v1::Replication::Stub> stub,
    const PeerCaller& self, GroupId group) {
  auto digest = std::make_unique<PeerDigest>(pulls, std::move(stub), self);
  RETURN_IF_ERROR(digest->Open(group));
  return digest;
}

DigestReactor* ServeDigest(const absl::StatusOr<ReplicatedState*>& state) {
  return new ServedDigest(state);
}

}  // namespace trireme
