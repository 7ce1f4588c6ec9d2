// PackedObject writes one object compressed, piece by piece.
//
// One thread; calls block on the object.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_PACKED_OBJECT_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_PACKED_OBJECT_H_

#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "server/base/api/channel_api.h"
#include "storage/objects/object_store.h"

namespace trireme {

// "", ".gz"
absl::string_view ExtensionOf(Packing packing);

// `object` itself when nothing is to be packed.
std::unique_ptr<ObjectWriter> PackedObject(
    Packing packing, std::unique_ptr<ObjectWriter> object);

// Like ObjectStore::Read, but it decompresses an object whose name ends with
// ".gz". DataLoss means that this is corrupt or incomplete.
absl::Status ReadUnpacked(ObjectStore& store, const std::string& name,
                          TakeBytes take);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_PACKED_OBJECT_H_
