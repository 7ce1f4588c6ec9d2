#include "server/streams/writing/dictionary_trainer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr size_t kWatchedStreamsMax = 10'000;
constexpr size_t kSampledStreamsMax = 8;
// One record of so many is sampled, so that the samples span several requests.
constexpr size_t kSampleStride = 7;
constexpr size_t kSampleDataBytesMax = 4 << 10;
// A dictionary is outdated once the bundles have grown by this factor.
constexpr double kOutdatedFactor = 1.25;
// A new one must shrink them by this factor.
constexpr double kWorthwhileFactor = 0.85;

double RatioOf(const CompressedBytes& bytes) {
  return static_cast<double>(bytes.after) / static_cast<double>(bytes.before);
}

double RatioWith(const Dictionary* dictionary,
                 const std::vector<std::string>& samples) {
  CompressedBytes bytes;
  std::string room;
  for (const std::string& sample : samples) {
    bytes.before += sample.size();
    const absl::string_view frame = CompressWith(dictionary, sample, &room);
    bytes.after += frame.empty() ? sample.size() : frame.size();
  }
  return RatioOf(bytes);
}

}  // namespace

void DictionaryTrainer::Observe(const Stream& stream,
                                const Encryption& encryption,
                                const CompressedBytes& small,
                                std::span<const PutEntry> records) {
  if (small.before == 0) return;
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  absl::erase_if(samplings_,
                 [now](const auto& one) { return one.second.ends < now; });
  const auto found = samplings_.find(stream.id);
  if (found == samplings_.end()) {
    if (NeedsDictionary(stream.id, encryption.dictionary.get(), small, now) &&
        samplings_.size() < kSampledStreamsMax)
      samplings_.emplace(stream.id, Sampling{now + 2 * kWindowTimeMax});
    return;
  }
  Sampling& sampling = found->second;
  for (const PutEntry& record : records) {
    if (sampling.seen++ % kSampleStride != 0) continue;
    std::string& sample = sampling.samples.emplace_back();
    AppendRecord(
        {record.partition_key, record.data.substr(0, kSampleDataBytesMax)},
        &sample);
    sampling.bytes += sample.size();
    if (sampling.bytes < window_bytes_ / 8) continue;
    pauses_[stream.id] = now + kPause;
    pool_->Schedule([this, id = stream.id, name = stream.name, encryption,
                     samples = std::move(sampling.samples)] {
      Train(id, name, encryption, samples);
    });
    samplings_.erase(found);
    return;
  }
}

bool DictionaryTrainer::NeedsDictionary(StreamId stream,
                                        const Dictionary* current,
                                        const CompressedBytes& small,
                                        absl::Duration now) {
  if (watches_.size() >= kWatchedStreamsMax) watches_.clear();
  Watch& watch = watches_[stream];
  if (now > watch.window_ends) watch = {now + kWindowTimeMax, {}};
  watch.window += small;
  if (watch.window.before < window_bytes_) return false;
  const double ratio = RatioOf(std::exchange(watch, {}).window);
  absl::erase_if(pauses_, [now](const auto& one) { return one.second <= now; });
  return !pauses_.contains(stream) &&
         (current == nullptr || ratio > kOutdatedFactor * current->ratio());
}

void DictionaryTrainer::Train(StreamId stream, const std::string& name,
                              const Encryption& encryption,
                              const std::vector<std::string>& samples) {
  DataKeyOperations::NewDictionary trained{stream, name,
                                           encryption.key->number(), ""};
  // Its own samples would flatter it, so every fourth one is kept for the test.
  std::vector<std::string> training;
  std::vector<std::string> test;
  for (size_t i = 0; i < samples.size(); ++i)
    (i % 4 == 0 ? test : training).push_back(samples[i]);
  const std::string bytes = Dictionary::Train(training);
  std::string room;
  trained.frame = std::string(CompressWith(nullptr, bytes, &room));
  if (trained.frame.empty()) return Pause(stream, kPauseAfterNothing);
  const Dictionary candidate(bytes, /*ratio=*/1);
  trained.ratio = RatioWith(&candidate, test);
  if (trained.ratio >
      kWorthwhileFactor * RatioWith(encryption.dictionary.get(), test))
    return Pause(stream, kPauseAfterNothing);
  keys_->AddDictionary(
      std::move(trained), [this, stream, name](const absl::Status& added) {
        if (added.ok()) return;
        Pause(stream, kPauseAfterNothing);
        LogWarning(absl::StrCat(
            "cannot store a new dictionary for stream '", name,
            "', so its records compress less well: ", added.message()));
      });
}

void DictionaryTrainer::Pause(StreamId stream, absl::Duration time) {
  absl::MutexLock lock(&mu_);
  pauses_[stream] = clock_->MonotonicNow() + time;
}

}  // namespace trireme
