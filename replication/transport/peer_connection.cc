#include "replication/transport/peer_connection.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "grpcpp/create_channel.h"
#include "proto/common/check.h"
#include "replication/identity_message.h"
#include "replication/transport/grpc_codes.h"
#include "replication/transport/peer_link.h"
#include "replication/transport/wire.h"
#include "storage/base/logging.h"
#include "storage/base/named_thread.h"

namespace trireme {
namespace {

constexpr absl::Duration kIntroduceTimeout = absl::Seconds(2);
// An HTTP server never responds to a stream, because it waits for its end.
constexpr absl::Duration kStreamOpenTimeout = absl::Seconds(5);
constexpr absl::Duration kReconnectAfter = absl::Milliseconds(200);
// gRPC's timers stand still for as long as the wall clock was set back, and
// then its channel never retries. A new channel connects without a timer.
constexpr int kFailuresOfAChannel = 25;
// What keeps a peer away may pass, as while all nodes start.
constexpr absl::Duration kTellAfter = absl::Seconds(2);
constexpr absl::Duration kFailurePeriod = absl::Minutes(1);
// Larger envelopes are sent in several messages of about this size.
constexpr uint64_t kMessageBytes = 4u << 20;
// Sending this much takes longer than waking the connection's own thread.
constexpr uint64_t kOwnThreadBytesMin = 64u << 10;
constexpr absl::string_view kCheckPeerPort =
    "; check that this is the node's peer port";

// Never empty, although gRPC's message may be.
std::string CauseOfFailure(const grpc::Status& status) {
  switch (status.error_code()) {
    case grpc::StatusCode::OK:
      return "the peer closed the connection";
    case grpc::StatusCode::CANCELLED:
      return "the connection was lost";
    case grpc::StatusCode::UNIMPLEMENTED:
      return absl::StrCat("the port does not serve peers", kCheckPeerPort);
    default:
      return status.error_message().empty()
                 ? absl::StatusCodeToString(FromGrpc(status).code())
                 : status.error_message();
  }
}

std::shared_ptr<grpc::Channel> MakeChannel(
    const std::string& address,
    const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxSendMessageSize(-1);
  arguments.SetMaxReceiveMessageSize(-1);
  // A peer that was cut off without a word is noticed within seconds, and one
  // that came back is tried at once.
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 5000);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 3000);
  // Current versions of gRPC use this one instead. It also limits pings that
  // wait behind data, so it would not suit the slow link of a client.
  arguments.SetInt("grpc.http2.ping_timeout_ms", 3000);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
  // Despite its name, this is the timeout of a connection attempt, which takes
  // three or four round trips with TLS.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, 2000);
  // A peer that is named may come back with another address.
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 500);
  // A proxy meant for the web does not know the other nodes.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // Peers get a connection each, also when two share an address.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return grpc::CreateCustomChannel(address, credentials, arguments);
}

}  // namespace

// One life of the stream, and of its link if the peer offers one. The read that
// is always pending fails when the stream breaks, so an idle connection notices
// too.
class PeerConnection::Stream
    : public grpc::ClientBidiReactor<v1::Envelope, v1::ExchangeResponse> {
 public:
  explicit Stream(PeerConnection* connection)
      : connection_(connection), stub_(connection->stub()) {
    CHECK(stirred_ >= 0, "no event for a connection to a peer");
    connection_->self_.AddTo(&context_);
    stub_->async()->Exchange(&context_, this);
    StartRead(&response_);
    StartCall();
  }
  ~Stream() override { ::close(stirred_); }

  // The connecting thread: waits until the peer has let us in, and makes the
  // link; false when the stream has ended before, or has timed out.
  bool Open() {
    {
      absl::MutexLock lock(&mu_);
      timed_out_ = !mu_.AwaitWithTimeout(
          absl::Condition(this, &Stream::IsAnswered), kStreamOpenTimeout);
      if (!timed_out_ && !is_open_) return false;
    }
    if (timed_out_) {
      Cancel();
      return false;
    }
    const auto& metadata = context_.GetServerInitialMetadata();
    const LinkKind kind = connection_->links_;
    const auto offer = metadata.find(LinkMetadata(kind));
    if (kind == LinkKind::kNone || offer == metadata.end()) return true;
    auto link = LinkSender::Connect(
        kind, context_.peer(), {offer->second.data(), offer->second.size()});
    if (link.ok()) {
      link_ = *std::move(link);
    } else {
      LogInfo(absl::StrCat("cannot open a link to node ",
                           connection_->peer_.value(),
                           ", using gRPC instead: ", link.status().message()));
    }
    return true;
  }

  // False: it is on its way, and OnWriteDone of the connection is called when
  // the next one may follow.
  bool Write(Envelope envelope) {
    if (link_ != nullptr) {
      const bool is_small = SizeOf(envelope) < kOwnThreadBytesMin;
      link_->Begin(std::move(envelope));
      return IsSent(is_small ? link_->SendRest() : LinkSender::Sent::kPart);
    }
    message_ = EncodeEnvelope(envelope);
    StartWrite(&message_);
    return false;
  }
  void Cancel() { context_.TryCancel(); }
  // Once it is open.
  absl::string_view way() const {
    if (link_ == nullptr) return "gRPC";
    return connection_->links_ == LinkKind::kTls ? "a peer link with TLS"
                                                 : "a peer link";
  }

  // The connecting thread.
  grpc::Status WaitUntilDone() {
    if (link_ != nullptr) TendLink();
    absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(&done_));
    if (!timed_out_) return status_;
    return {
        grpc::StatusCode::DEADLINE_EXCEEDED,
        absl::StrCat("no response within ",
                     absl::FormatDuration(kStreamOpenTimeout), kCheckPeerPort)};
  }

  void OnReadInitialMetadataDone(bool ok) override {
    absl::MutexLock lock(&mu_);
    is_open_ = ok;
  }
  void OnWriteDone(bool ok) override { connection_->OnWriteDone(this, ok); }
  void OnReadDone(bool ok) override {
    if (ok) return StartRead(&response_);
    // No write may be started from here on.
    connection_->OnBroken();
  }
  void OnDone(const grpc::Status& status) override {
    // The last: who waits may destroy this.
    absl::MutexLock lock(&mu_);
    Stir();
    status_ = status;
    done_ = true;
  }

 private:
  bool IsAnswered() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return is_open_ || done_;
  }
  bool IsDone() {
    absl::MutexLock lock(&mu_);
    return done_;
  }
  void Stir() const {
    const uint64_t one = 1;
    CHECK(::write(stirred_, &one, sizeof(one)) == sizeof(one));
  }

  bool IsSent(LinkSender::Sent sent, bool stirs = true) {
    link_has_rest_ = sent == LinkSender::Sent::kPart;
    if (sent == LinkSender::Sent::kPart && stirs) Stir();
    if (sent == LinkSender::Sent::kBroken) Cancel();
    return sent == LinkSender::Sent::kAll;
  }

  // Sends large envelopes and what the link did not take at once, and ends the
  // stream when the link breaks; until the stream has ended.
  void TendLink() {
    pollfd polled[] = {{stirred_, POLLIN, 0}, {link_->socket(), 0, 0}};
    while (!IsDone()) {
      polled[1].events = POLLRDHUP;
      if (link_has_rest_) polled[1].events |= POLLOUT;
      if (::poll(polled, 2, /*timeout=*/-1) < 0) continue;
      if (polled[0].revents != 0) {
        uint64_t ignored = 0;
        CHECK(::read(stirred_, &ignored, sizeof(ignored)) == sizeof(ignored));
      }
      if ((polled[1].revents & ~POLLOUT) != 0) {
        Cancel();
        polled[1].fd = -1;  // The stream ends now.
      } else if (link_has_rest_ && IsSent(link_->SendRest(), /*stirs=*/false)) {
        // Nobody else uses the link before this.
        connection_->OnWriteDone(this, /*ok=*/true);
      }
    }
  }

  PeerConnection* const connection_;
  const std::shared_ptr<v1::Replication::Stub> stub_;
  const int stirred_ = ::eventfd(0, EFD_CLOEXEC);  // TendLink is to look again.
  grpc::ClientContext context_;
  v1::ExchangeResponse response_;
  v1::Envelope message_;              // Being written.
  std::unique_ptr<LinkSender> link_;  // Null: none. Set by Open.
  std::atomic<bool> link_has_rest_ = false;
  bool timed_out_ = false;  // Set by Open.

  absl::Mutex mu_;
  bool is_open_ ABSL_GUARDED_BY(mu_) = false;
  bool done_ ABSL_GUARDED_BY(mu_) = false;
  grpc::Status status_ ABSL_GUARDED_BY(mu_);
};

PeerConnection::PeerConnection(
    PeerCaller self, NodeId peer,
    std::shared_ptr<const PeerAddresses> addresses,
    std::shared_ptr<grpc::ChannelCredentials> credentials, LinkKind links,
    uint64_t queued_bytes_max,
    std::function<void(const std::string&)> on_retired)
    : self_(std::move(self)),
      peer_(peer),
      addresses_(std::move(addresses)),
      credentials_(std::move(credentials)),
      links_(links),
      queued_bytes_max_(queued_bytes_max),
      on_retired_(std::move(on_retired)),
      tell_at_(absl::Now() + kTellAfter) {}

PeerConnection::~PeerConnection() { Stop(); }

void PeerConnection::Start(EnvelopeReceiver* receiver) {
  receiver_ = receiver;
  thread_ =
      NamedThread(absl::StrCat("peer-", peer_.value()), [this] { Run(); });
}

void PeerConnection::Stop() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
    if (stream_ != nullptr) stream_->Cancel();
  }
  stop_.Set();
  if (thread_.joinable()) thread_.join();
}

std::shared_ptr<v1::Replication::Stub> PeerConnection::stub() {
  std::string address = addresses_->Of(peer_);
  absl::MutexLock lock(&mu_);
  if (stub_ == nullptr || address != address_) {
    stub_ = v1::Replication::NewStub(MakeChannel(address, credentials_));
    if (address != address_) {
      failure_.clear();
      told_.clear();
      tell_at_ = absl::Now() + kTellAfter;
    }
    address_ = std::move(address);
  }
  return stub_;
}

absl::StatusOr<Identity> PeerConnection::Introduce(const Identity& self) {
  grpc::ClientContext context;
  context.set_deadline(absl::ToChronoTime(absl::Now() + kIntroduceTimeout));
  self_.AddTo(&context);
  v1::NodeIdentity answer;
  const grpc::Status status =
      stub()->Introduce(&context, EncodeIdentity(self), &answer);
  if (status.ok()) return DecodeIdentity(answer);
  OnFailure(CauseOfFailure(status));
  return FromGrpc(status);
}

void PeerConnection::Run() {
  int failures = 0;
  while (true) {
    const std::string address = addresses_->Of(peer_);
    if (address.empty()) {  // It is of the cluster no more.
      if (stop_.WaitFor(kReconnectAfter)) return;
      continue;
    }
    {
      absl::MutexLock lock(&mu_);
      broken_ = writing_ = false;
    }
    Stream stream(this);
    {
      absl::MutexLock lock(&mu_);
      stream_ = &stream;
      if (stopping_) stream.Cancel();
    }
    if (stream.Open()) OnConnected(&stream);
    const grpc::Status status = stream.WaitUntilDone();
    bool was_connected = false;
    {
      absl::MutexLock lock(&mu_);
      stream_ = nullptr;
      connected_ = false;
      was_connected = std::exchange(was_connected_, false);
      if (was_connected) tell_at_ = absl::Now() + kTellAfter;
      queue_.clear();
      queued_bytes_ = 0;
      failures = was_connected ? 0 : failures + 1;
      if (failures > 0 && failures % kFailuresOfAChannel == 0) stub_ = nullptr;
    }
    if (was_connected) {
      const bool has_cause = status.error_code() != grpc::StatusCode::CANCELLED;
      LogInfo(absl::StrCat("lost the connection to node ", peer_.value(),
                           " at ", address,
                           has_cause ? ": " + CauseOfFailure(status) : ""));
      receiver_->ConnectionLost(peer_);
    } else if (address == addresses_->Of(peer_)) {
      OnFailure(CauseOfFailure(status));
    }
    const std::optional<std::string> retired = RetirementIn(FromGrpc(status));
    if (retired.has_value() && on_retired_ != nullptr) on_retired_(*retired);
    if (stop_.WaitFor(kReconnectAfter)) return;
  }
}

void PeerConnection::OnConnected(Stream* stream) {
  LogInfo(absl::StrCat("connected to node ", peer_.value(), " at ",
                       addresses_->Of(peer_), " over ", stream->way()));
  absl::MutexLock lock(&mu_);
  // It may have broken before we hear that it was open.
  if (broken_) return;
  stream_ = stream;
  connected_ = was_connected_ = true;
  // state() reports this from the moment that the stream breaks.
  failure_ = absl::StrCat("the connection to ", address_, " was lost");
  told_.clear();
}

absl::Status PeerConnection::state() {
  {
    absl::MutexLock lock(&mu_);
    if (connected_) return absl::OkStatus();
    if (!failure_.empty()) return absl::UnavailableError(failure_);
  }
  return absl::UnavailableError(
      absl::StrCat("still connecting to ", addresses_->Of(peer_)));
}

void PeerConnection::OnFailure(const std::string& why) {
  const absl::Time now = absl::Now();
  absl::MutexLock lock(&mu_);
  failure_ = absl::StrCat("cannot connect to ", address_, ": ", why);
  // A wrong port first refuses connections, until its node starts. The real
  // cause must not wait for the end of the period.
  const bool finds_wrong_port = absl::EndsWith(why, kCheckPeerPort) &&
                                !told_.empty() &&
                                !absl::EndsWith(told_, kCheckPeerPort);
  if (stopping_ || why == told_ || (now < tell_at_ && !finds_wrong_port))
    return;
  told_ = why;
  tell_at_ = now + kFailurePeriod;
  // A node that only asks who is there does not know the ID.
  LogWarning(peer_ == NodeId()
                 ? failure_
                 : absl::StrCat("cannot connect to node ", peer_.value(),
                                " at ", address_, ": ", why));
}

void PeerConnection::OnBroken() {
  absl::MutexLock lock(&mu_);
  broken_ = true;
  connected_ = false;
}

void PeerConnection::OnWriteDone(Stream* stream, bool ok) {
  absl::MutexLock lock(&mu_);
  if (!ok) return;
  writing_ = false;
  MaybeWrite(stream);
}

bool PeerConnection::Send(Envelope envelope) {
  const uint64_t bytes = SizeOf(envelope);
  absl::MutexLock lock(&mu_);
  if (!connected_ || queued_bytes_ > queued_bytes_max_) return false;
  queued_bytes_ += bytes;
  queue_.push_back(std::move(envelope));
  MaybeWrite(stream_);
  return true;
}

void PeerConnection::MaybeWrite(Stream* stream) {
  while (!writing_ && connected_ && !queue_.empty()) {
    writing_ = !stream->Write(TakeQueued());
  }
}

// All that waits goes as one message, up to a size that keeps memory and the
// receiver's turns even.
Envelope PeerConnection::TakeQueued() {
  Envelope merged = std::move(queue_.front());
  uint64_t bytes = SizeOf(merged);
  queued_bytes_ -= bytes;
  size_t taken = 1;
  for (; taken < queue_.size() && bytes < kMessageBytes; ++taken) {
    const uint64_t more = SizeOf(queue_[taken]);
    bytes += more;
    queued_bytes_ -= more;
    Merge(std::move(queue_[taken]), &merged);
  }
  queue_.erase(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(taken));
  return merged;
}

void PeerConnection::Merge(Envelope from, Envelope* into) {
  const auto append = [](auto& source, auto& target) {
    std::move(source.begin(), source.end(), std::back_inserter(target));
  };
  append(from.messages, into->messages);
  append(from.proposals, into->proposals);
  append(from.outcomes, into->outcomes);
  append(from.reads, into->reads);
  append(from.read_indexes, into->read_indexes);
  if (from.report != nullptr) into->report = std::move(from.report);
}

uint64_t PeerConnection::SizeOf(const Envelope& envelope) {
  constexpr uint64_t kOverheadBytes = 64;
  uint64_t bytes = kOverheadBytes;
  for (const auto& [group, message] : envelope.messages) {
    bytes += kOverheadBytes;
    for (const raft::Entry& entry : message.entries) {
      bytes += kOverheadBytes + entry.payload_bytes;
    }
  }
  for (const ForwardedProposal& proposal : envelope.proposals) {
    bytes += kOverheadBytes + proposal.body->bytes();
  }
  return bytes + kOverheadBytes * envelope.outcomes.size();
}

}  // namespace trireme
