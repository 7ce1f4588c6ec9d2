#include "tests/sim/node/sim_buckets.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "storage/base/monotonic_event.h"
#include "storage/objects/object_store.h"

namespace trireme::sim {

class SimBuckets::Writer : public ObjectWriter {
 public:
  Writer(SimBuckets* buckets, std::string bucket)
      : buckets_(buckets), bucket_(std::move(bucket)) {}

  absl::Status Write(absl::string_view bytes) override {
    absl::StrAppend(&bytes_, bytes);
    return absl::OkStatus();
  }
  absl::Status Finish() override {
    Random& random = buckets_->random_;
    MonotonicEvent().WaitFor(absl::Milliseconds(random.Between(1, 300)));
    const bool fails = random.Chance(buckets_->failure_chance_);
    // An upload that is reported as failed may have succeeded.
    if (!fails || random.Chance(0.5)) buckets_->contents_[bucket_] += bytes_;
    return fails ? absl::UnavailableError("injected failure of the bucket")
                 : absl::OkStatus();
  }

 private:
  SimBuckets* const buckets_;
  const std::string bucket_;
  std::string bytes_;
};

// Channels only create objects.
class SimBuckets::Bucket : public ObjectStore {
 public:
  Bucket(SimBuckets* buckets, std::string arn)
      : buckets_(buckets), arn_(std::move(arn)) {}

  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const std::string&) override {
    return std::make_unique<Writer>(buckets_, arn_);
  }
  absl::StatusOr<SmallObject> Get(const std::string&) override {
    return WriteOnly();
  }
  absl::Status Replace(const std::string&, const std::string&,
                       absl::string_view) override {
    return WriteOnly();
  }
  absl::Status Read(const std::string&, TakeBytes) override {
    return WriteOnly();
  }
  absl::StatusOr<uint64_t> SizeOf(const std::string&) override {
    return WriteOnly();
  }
  absl::Status Remove(const std::string&) override { return WriteOnly(); }
  absl::StatusOr<std::vector<std::string>> List(const std::string&) override {
    return WriteOnly();
  }
  std::string PathOf(const std::string& name) const override {
    return absl::StrCat(arn_, "/", name);
  }

 private:
  static absl::Status WriteOnly() {
    return absl::PermissionDeniedError("the bucket is write-only");
  }

  SimBuckets* const buckets_;
  const std::string arn_;
};

OpenBucket SimBuckets::Opener() {
  return [this](const std::string& arn) {
    return std::make_unique<Bucket>(this, arn);
  };
}

std::vector<std::string> SimBuckets::LinesOf(
    const std::string& bucket_arn) const {
  const auto found = contents_.find(bucket_arn);
  if (found == contents_.end()) return {};
  return absl::StrSplit(found->second, '\n', absl::SkipEmpty());
}

}  // namespace trireme::sim
