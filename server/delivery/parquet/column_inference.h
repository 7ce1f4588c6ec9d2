// ColumnInference finds columns for the fields of records that have none yet.
// It chooses types that change no value, and it never changes a column that
// exists (docs/guides/channels.md#inferred-columns).
//
// One thread.
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_INFERENCE_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_INFERENCE_H_

#include <cstddef>
#include <memory>

#include "absl/strings/string_view.h"
#include "server/delivery/parquet/column.h"
#include "server/delivery/parquet/json_tree.h"

namespace trireme {

class ColumnInference {
 public:
  explicit ColumnInference(Column columns);
  ~ColumnInference();

  // Where records disagree about the kind of a value, the first one decides.
  void Observe(const JsonNode& record);
  // The given columns, and as many new ones as the limits allow.
  Column Result() const;

 private:
  struct Seen;

  void Observe(const JsonNode& value, const Column* known, int depth,
               Seen* seen);
  Seen* Below(absl::string_view field, Seen* seen);
  static Column ColumnFor(const Seen& seen);
  static void Grow(const Seen& seen, Column* column, Column::Size* size);

  const Column columns_;
  const std::unique_ptr<Seen> root_;
  size_t records_ = 0;
  size_t places_ = 0;  // The number of Seen objects.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_INFERENCE_H_
