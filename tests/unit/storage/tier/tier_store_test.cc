#include "storage/tier/tier_store.h"

#include <filesystem>
#include <fstream>
#include <string>

#include "gmock/gmock.h"
#include "storage/base/crc32c.h"
#include "storage/base/errors.h"
#include "storage/objects/folder_store.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

// Its volume is not mounted during one download.
class BlinkingFolder : public FolderStore {
 public:
  using FolderStore::FolderStore;

  absl::StatusOr<std::string> ReadRange(const std::string& name,
                                        uint64_t offset, size_t size) override {
    if (std::exchange(is_first_, false)) return absl::NotFoundError(name);
    return FolderStore::ReadRange(name, offset, size);
  }

 private:
  bool is_first_ = true;
};

class TierStoreTest : public ::testing::Test {
 protected:
  TierStoreTest() {
    options_.cluster_id = "cluster";
    options_.recorded_marker = [] { return "0123456789abcdef"; };
  }

  void WriteMarker(const std::string& text) const {
    std::ofstream(directory_.path() + "/cluster.marker") << text;
  }
  absl::Status Download() {
    return store_
        .Download(
            object_,
            {.stored_bytes = 1, .expanded_bytes = 1, .checksum = Crc32c("x")})
        .status();
  }

  const TemporaryDirectory directory_;
  const TierObjectName object_{{{GroupId(1), StreamId(1)}, 1, 1}};
  TierOptions options_ = TierOptions::At(directory_.path());
  TierStore store_{&options_, [] { return false; }, nullptr};
};

TEST_F(TierStoreTest, AcceptsOnlyTheRecordedMarkerOrThatOfAReplacement) {
  EXPECT_THAT(store_.CheckMarker().message(),
              HasSubstr("cluster.marker is missing"));
  EXPECT_TRUE(std::filesystem::is_empty(directory_.path()));
  const std::string recorded = "0123456789abcdef";
  const std::string replacement = ReplacementMarkerFor(recorded);
  for (const std::string& other :
       {std::string("fedcba9876543210"), std::string("short"),
        ReplacementMarkerFor(replacement)}) {
    WriteMarker(other);
    EXPECT_THAT(store_.CheckMarker().message(), HasSubstr("has changed"));
  }
  for (const std::string& accepted : {recorded, replacement + "\n"}) {
    WriteMarker(accepted);
    EXPECT_OK(store_.CheckMarker());
  }
}

TEST_F(TierStoreTest, OnlyAStoreWithTheMarkerCanLackAnObject) {
  EXPECT_EQ(ReasonOf(Download()), ErrorReason::kTierUnavailable);
  WriteMarker("fedcba9876543210");
  EXPECT_FALSE(IsTierDamage(Download()));
  WriteMarker("0123456789abcdef");
  EXPECT_TRUE(absl::IsNotFound(Download()));
}

TEST_F(TierStoreTest, AStoreThatIsBackBeforeTheCheckHasLostNothing) {
  options_.open = [this](const ObjectStoreOptions&) {
    return std::make_unique<BlinkingFolder>(directory_.path());
  };
  WriteMarker("0123456789abcdef");
  const auto writer = store_.Create(object_).value();
  ASSERT_OK(writer->Write("x"));
  ASSERT_OK(writer->Finish());
  EXPECT_OK(Download());
}

}  // namespace
}  // namespace trireme
