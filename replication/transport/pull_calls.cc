#include "replication/transport/pull_calls.h"

#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "replication/raft/membership.h"
#include "replication/transport/grpc_codes.h"
#include "replication/transport/step_thread.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

class PulledSource : public StateSource {
 public:
  PulledSource(Pulls* pulls, std::shared_ptr<v1::Replication::Stub> stub,
               const PeerCaller& self, GroupId group, absl::string_view held,
               absl::Duration timeout)
      : pulls_(pulls), stub_(std::move(stub)) {
    pulls_->Add(&context_);
    self.AddTo(&context_);
    context_.set_deadline(absl::ToChronoTime(absl::Now() + timeout));
    v1::PullStateRequest request;
    request.set_group(group.value());
    request.set_held(std::string(held));
    reader_ = stub_->PullState(&context_, request);
  }
  ~PulledSource() override {
    pulls_->Remove(&context_);
    context_.TryCancel();
  }

  absl::Status ReadPosition() {
    v1::PullStateChunk first;
    if (!reader_->Read(&first)) {
      const grpc::Status status = reader_->Finish();
      return status.ok() ? absl::DataLossError("the peer sent no position")
                         : FromGrpc(status);
    }
    position_ = {first.index(), first.term(), first.stamp_ms()};
    if (first.has_membership()) {
      if (!raft::DecodeMembership(first.membership()).ok()) {
        return absl::DataLossError("the peer sent a malformed membership");
      }
      position_.membership = MakePayload(first.membership());
    }
    return absl::OkStatus();
  }

  AppliedPosition position() const override { return position_; }

  absl::StatusOr<std::string> Next() override {
    v1::PullStateChunk chunk;
    if (reader_->Read(&chunk)) return std::move(*chunk.mutable_chunk());
    const grpc::Status status = reader_->Finish();
    if (!status.ok()) return FromGrpc(status);
    return "";
  }

 private:
  Pulls* const pulls_;
  const std::shared_ptr<v1::Replication::Stub> stub_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReader<v1::PullStateChunk>> reader_;
  AppliedPosition position_;
};

// Reads each chunk only when the connection has taken the previous one.
class ServedPull : public grpc::ServerWriteReactor<v1::PullStateChunk> {
 public:
  explicit ServedPull(absl::StatusOr<std::unique_ptr<StateSource>> source) {
    if (!source.ok()) {
      Finish(ToGrpc(source.status()));
      return;
    }
    source_ = *std::move(source);
    const AppliedPosition position = source_->position();
    chunk_.set_index(position.index);
    chunk_.set_term(position.term);
    chunk_.set_stamp_ms(position.stamp_ms);
    if (position.membership != nullptr) {
      chunk_.set_membership(*position.membership);
    }
    StartWrite(&chunk_);
  }

  void OnWriteDone(bool ok) override {
    if (!ok) return Finish(grpc::Status::CANCELLED);
    steps_.Run([this] { WriteNext(); });
  }
  void OnDone() override { delete this; }

 private:
  void WriteNext() {
    absl::StatusOr<std::string> next = source_->Next();
    if (!next.ok()) return Finish(ToGrpc(next.status()));
    if (next->empty()) return Finish(grpc::Status::OK);
    chunk_.Clear();
    chunk_.set_chunk(*std::move(next));
    StartWrite(&chunk_);
  }

  std::unique_ptr<StateSource> source_;
  v1::PullStateChunk chunk_;
  StepThread steps_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<StateSource>> OpenPeerState(
    Pulls* pulls, std::shared_ptr<v1::Replication::Stub> stub,
    const PeerCaller& self, GroupId group, absl::string_view held,
    absl::Duration timeout) {
  auto source = std::make_unique<PulledSource>(pulls, std::move(stub), self,
                                               group, held, timeout);
  RETURN_IF_ERROR(source->ReadPosition());
  return source;
}

grpc::ServerWriteReactor<v1::PullStateChunk>* ServePull(
    absl::StatusOr<std::unique_ptr<StateSource>> source) {
  return new ServedPull(std::move(source));
}

}  // namespace trireme
