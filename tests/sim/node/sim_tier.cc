#include "tests/sim/node/sim_tier.h"

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/monotonic_event.h"
#include "storage/base/status_macros.h"

namespace trireme::sim {

class SimTier::Writer : public ObjectWriter {
 public:
  Writer(SimTier* tier, std::string name)
      : tier_(tier), name_(std::move(name)) {}

  absl::Status Write(absl::string_view bytes) override {
    absl::StrAppend(&bytes_, bytes);
    return absl::OkStatus();
  }
  absl::Status Finish() override {
    return tier_->Request(/*is_step=*/true, [this] {
      tier_->visible()[name_] = bytes_;
      return absl::OkStatus();
    });
  }

 private:
  SimTier* const tier_;
  const std::string name_;
  std::string bytes_;
};

class SimTier::Connection : public ObjectStore {
 public:
  explicit Connection(SimTier* tier) : tier_(tier) {}

  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const std::string& name) override {
    has_written_ = true;
    return std::make_unique<Writer>(tier_, name);
  }
  absl::StatusOr<SmallObject> Get(const std::string& name) override {
    SmallObject object;
    RETURN_IF_ERROR(tier_->Request(/*is_step=*/false, [&] {
      if (objects().contains(name)) object = {objects()[name], objects()[name]};
      return absl::OkStatus();
    }));
    return object;
  }
  absl::Status Replace(const std::string& name, const std::string& version,
                       absl::string_view bytes) override {
    return tier_->Request(/*is_step=*/true, [&] {
      if ((objects().contains(name) ? objects()[name] : "") != version)
        return absl::AbortedError("it has changed");
      objects()[name] = std::string(bytes);
      return absl::OkStatus();
    });
  }
  absl::StatusOr<std::string> ReadRange(const std::string& name,
                                        uint64_t offset, size_t size) override {
    std::string bytes;
    RETURN_IF_ERROR(tier_->Request(has_written_, [&] {
      if (!objects().contains(name)) return absl::NotFoundError(name);
      if (objects()[name].size() < offset + size)
        return EndsBefore(name, offset + size);
      bytes = objects()[name].substr(offset, size);
      return absl::OkStatus();
    }));
    return bytes;
  }
  absl::Status Remove(const std::string& name) override {
    return tier_->Request(/*is_step=*/true, [&] {
      objects().erase(name);
      return absl::OkStatus();
    });
  }
  absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) override {
    std::set<std::string> names;
    RETURN_IF_ERROR(tier_->Request(/*is_step=*/true, [&] {
      for (auto at = objects().lower_bound(directory);
           at != objects().end() && absl::StartsWith(at->first, directory);
           ++at) {
        const size_t slash = at->first.find('/', directory.size());
        names.insert(slash == std::string::npos
                         ? at->first
                         : at->first.substr(0, slash + 1));
      }
      return absl::OkStatus();
    }));
    return std::vector<std::string>(names.begin(), names.end());
  }
  absl::Status Read(const std::string&, TakeBytes) override { return Unused(); }
  absl::StatusOr<uint64_t> SizeOf(const std::string&) override {
    return Unused();
  }
  std::string PathOf(const std::string& name) const override {
    return absl::StrCat("s3://tier/", name);
  }

 private:
  std::map<std::string, std::string>& objects() { return tier_->visible(); }
  static absl::Status Unused() {
    return absl::UnimplementedError("the tier makes no such request");
  }

  SimTier* const tier_;
  bool has_written_ = false;  // Then it is an uploader's.
};

TierOptions SimTier::Options(absl::Duration local_retention) {
  // The limits are small, so that slices have several objects and frames are
  // downloaded again.
  return {.open =
              [this](const ObjectStoreOptions&) {
                return std::make_unique<Connection>(this);
              },
          .local_retention = local_retention,
          .object_bytes_max = 8U << 10,
          .cache_bytes = 256U << 10,
          .download_threads = 3};
}

bool SimTier::HasStrayMarker() const {
  return std::ranges::any_of(strays_, [](const auto& object) {
    return absl::EndsWith(object.first, ".marker");
  });
}

bool SimTier::HasRecords() const {
  return std::ranges::any_of(objects_, [](const auto& object) {
    return absl::StrContains(object.first, "/stream-");
  });
}

absl::Status SimTier::Request(bool is_step,
                              absl::FunctionRef<absl::Status()> effect) {
  const auto travel = [&] {
    MonotonicEvent().WaitFor(absl::Milliseconds(random_.Between(1, 10)));
    if (is_step && on_step_ != nullptr) on_step_();
  };
  ++requests_;
  const bool fails = random_.Chance(failure_chance_);
  travel();
  absl::Status status;
  if (!fails || random_.Chance(0.5)) status = effect();
  travel();
  return fails ? absl::UnavailableError("injected failure of the tier")
               : status;
}

}  // namespace trireme::sim
