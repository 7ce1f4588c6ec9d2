#include "server/streams/reading/written_elsewhere.h"

#include "server/streams/reading/other_cells.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(2);

}  // namespace

WriteMeter::RatesByCell AskWhatIsWritten(const Catalog& catalog,
                                         const Replicas& replicas,
                                         RemoteLogs* remote) {
  WriteMeter::RatesByCell rates;
  const Cells cells = catalog.cells();
  for (const GroupId group : GroupsOfOtherCells(cells, replicas)) {
    v1::NodeCall question;
    question.set_group(group.value());
    question.set_written(true);
    const absl::StatusOr<v1::NodeReply> answer =
        remote->AskAndWait(question, kTimeout);
    if (!answer.ok()) continue;
    WriteMeter::Rates& cell =
        rates[static_cast<uint32_t>(cells.CellOf(group)) + 1];
    for (const v1::WrittenStream& written : answer->written()) {
      cell[StreamId(written.stream())] = {written.bytes_per_second(),
                                          written.records_per_second()};
    }
  }
  return rates;
}

}  // namespace trireme
