// Replicas that lost their disk, or found their log damaged, and come back.
//
// Such a replica has forgotten what it vouched for and whom it voted for. Two
// things may go wrong: entries it helped to commit are outvoted by its empty
// log, and it votes twice in a term. So it is "recovering": it receives
// entries, but neither campaigns nor votes, and nothing it says counts for
// commits, reads or check-quorum. Meanwhile the group elects only with a
// majority of all voters among the others, who together hold everything.
//
// The leader L of term T ends this. On the first word of the replica W in its
// new life (a larger incarnation) L asks for a read round, begun after that
// word, from ALL other voters that are not recovering themselves, of both
// halves while the membership is changing. They and L must be so many that
// every majority of each half has one of them. When each has echoed the round,
// and L has committed in its own term, L takes its commit index as R; when W's
// match reaches R, L says kRecovered. W then votes again, from its vote for L
// in T on. Of a W without a vote in L's membership, so many that every majority
// has one of them are enough; the rest may be down. Why this is safe:
//
//  1. Every committed entry that W's old life vouched for is at or below R.
//     Entries of terms before T are in L's log (leader completeness) before
//     L's no-op, which is committed. Entries of T were committed by L itself,
//     and once L has heard the new life it ignores the old one, so all that
//     the old life's word ever committed in T was committed before R was
//     taken. Later terms: a leader of T' > T that counted the old life was
//     elected before that life ended, by a majority of a half that L's
//     membership has too (two memberships in force are at most one step of a
//     change apart). One of that majority is L or echoed the round after the
//     old life's end, and was at T' by then: it would have refused with T'.
//  2. W's old life cast no vote that still matters. A vote in a term up to T
//     is no longer repeated: W restarts with its vote for L in T. A vote in a
//     later term T' was asked for by a candidate already at T'; it would have
//     refused the round, unless it is recovering as well, and then it ignores
//     votes given to its own old life (Message::hint_index of vote replies).
//     Not covered: a candidate that L's membership does not have, because only
//     a deposed leader's uncommitted change made it a voter, and whose requests
//     to the others are on their way for longer than the whole recovery takes.
//     If W has no vote here, whoever counted its old life had a membership on
//     the way to that, or from it, and so a majority of L's voters too: one of
//     them echoed the round. And of two candidates of a term, both with such
//     memberships, one alone gets that majority, however often W votes.
//  3. A repeated or late kRecovered names the incarnation it is meant for and
//     its term, so that it never frees a still later life of W.
//
// Taking R later would only make it larger; taking it before the round
// completes would let an old word, still on its way, commit beyond it.
#include <utility>

#include "proto/common/check.h"
#include "replication/raft/raft.h"

namespace trireme::raft {

void Raft::StartRecovering() {
  CHECK(role_ == Role::kFollower && leader_ == NodeId(),
        "recovering starts before first use");
  hard_state_.recovering = true;
}

// False when the reply is of a life of the replica that has ended.
bool Raft::TrackIncarnation(const Message& message, Progress& progress) {
  if (progress.heard && message.incarnation < progress.incarnation) {
    return false;
  }
  const bool new_life =
      progress.heard && message.incarnation > progress.incarnation;
  const bool starts_recovering = message.recovering && !progress.recovering;
  if (new_life || starts_recovering) {
    progress.Restart(message.incarnation, message.recovering,
                     log_.last_index() + 1);
    if (message.recovering) {
      progress.confirm_round = read_index_.RequestRound();
    }
    send_pending_ = true;
  }
  const bool recovered = progress.recovering && !message.recovering;
  progress.heard = true;
  progress.incarnation = message.incarnation;
  progress.recovering = message.recovering;
  if (recovered) MaybeCommit();  // Its matches count from now on.
  return true;
}

void Raft::MaybeConfirmRecoveries() {
  if (!committed_in_term()) return;
  for (Progress& progress : progress_) {
    if (progress.recovering && progress.recovery_index == 0 &&
        OthersConfirmed(progress)) {
      progress.recovery_index = commit_;
    }
  }
}

bool Raft::OthersConfirmed(const Progress& recovering) const {
  const bool has_vote = membership().IsVoter(recovering.node);
  bool all = true;
  const bool enough = MeetsEveryQuorum(membership(), [&](NodeId node) {
    if (node == config_.self) return true;
    if (node == recovering.node) return false;
    const Progress* other = FindProgress(node);
    if (other != nullptr && other->recovering) return false;
    const bool has_echoed =
        other != nullptr && other->acked_round >= recovering.confirm_round;
    all = all && has_echoed;
    return has_echoed || has_vote;
  });
  return enough && (all || !has_vote);
}

// Repeated with each of its replies, as messages get lost.
void Raft::MaybeSendRecovered(const Progress& progress) {
  if (!progress.recovering || progress.recovery_index == 0 ||
      progress.match < progress.recovery_index) {
    return;
  }
  Message recovered = MakeMessage(MessageType::kRecovered, progress.node);
  recovered.commit = progress.recovery_index;
  recovered.hint_index = progress.incarnation;
  messages_.push_back(std::move(recovered));
}

void Raft::HandleRecovered(const Message& message) {
  if (!hard_state_.recovering || message.from != leader_ ||
      message.hint_index != config_.incarnation ||
      log_.persisted_index() < message.commit) {
    return;
  }
  // Durable before any further word of ours leaves (Send), so the leader
  // counts us only when a crash cannot make us forget this vote.
  hard_state_.recovering = false;
  hard_state_.vote = leader_;
}

}  // namespace trireme::raft
