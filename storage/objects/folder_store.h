// FolderStore keeps each object in a file, for its owner only.
#ifndef TRIREME_STORAGE_OBJECTS_FOLDER_STORE_H_
#define TRIREME_STORAGE_OBJECTS_FOLDER_STORE_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/objects/object_store.h"

namespace trireme {

class FolderStore : public ObjectStore {
 public:
  explicit FolderStore(std::string folder, bool for_group = false,
                       bool must_exist = false)
      : folder_(std::move(folder)),
        for_group_(for_group),
        must_exist_(must_exist) {}

  // Unavailable if the directory must exist and does not. Writes fail in the
  // same way, and so never create it.
  absl::Status CheckExists() const;

  // AlreadyExists for a name that is taken.
  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const std::string& name) override;
  absl::StatusOr<SmallObject> Get(const std::string& name) override;
  absl::Status Replace(const std::string& name, const std::string& version,
                       absl::string_view bytes) override;
  absl::Status Read(const std::string& name, TakeBytes take) override;
  absl::StatusOr<std::string> ReadRange(const std::string& name,
                                        uint64_t offset, size_t size) override;
  absl::StatusOr<uint64_t> SizeOf(const std::string& name) override;
  // The folder that a name has of its own goes with its last object.
  absl::Status Remove(const std::string& name) override;
  absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) override;
  std::string PathOf(const std::string& name) const override;

 private:
  const std::string folder_;
  const bool for_group_;
  const bool must_exist_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_FOLDER_STORE_H_
