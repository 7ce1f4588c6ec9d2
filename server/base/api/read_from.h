// Which replica a read is answered from.
#ifndef TRIREME_SERVER_BASE_API_READ_FROM_H_
#define TRIREME_SERVER_BASE_API_READ_FROM_H_

namespace trireme {

enum class ReadFrom { kLeader, kNearest };

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_READ_FROM_H_
