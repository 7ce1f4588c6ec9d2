#include "server/aws/kinesis/outlet_shapes.h"

#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"

namespace trireme {

Shape ListOutletsShape() {
  return Structure(
      {{"MaxResults", ListLimitShape()},
       {"NextToken", NextTokenShape()},
       {"StreamFilter", List(Structure({{"StreamARN", ArnShape().Required()},
                                        {"StreamCreationTimestamp", Time()}}))
                            .Length(1, kListLimitMax)}});
}

ListOutletsRequest ListRequestOf(const MessageView& in) {
  ListOutletsRequest request;
  for (const MessageView& stream : in.Structures("StreamFilter")) {
    request.streams.push_back({{"", stream.String("StreamARN")},
                               stream.Time("StreamCreationTimestamp")});
  }
  request.next_token = in.String("NextToken");
  request.max_results = in.Integer("MaxResults").value_or(0);
  return request;
}

}  // namespace trireme
