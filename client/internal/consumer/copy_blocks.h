// Gives the interfaces that hand out messages the records of a block.
#ifndef TRIREME_CLIENT_INTERNAL_CONSUMER_COPY_BLOCKS_H_
#define TRIREME_CLIENT_INTERNAL_CONSUMER_COPY_BLOCKS_H_

#include "client/record_views.h"

namespace trireme::client {

// Replaces the `blocks` of a response with `records`. `views` must be those of
// the response, and are invalid afterwards.
template <typename Response>
void CopyBlocksToRecords(const RecordViews& views, Response* response) {
  if (response->blocks().empty()) return;
  response->mutable_records()->Reserve(static_cast<int>(views.size()));
  for (const RecordView& view : views) view.CopyTo(response->add_records());
  response->clear_blocks();
}

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_CONSUMER_COPY_BLOCKS_H_
