// Checks the default values of Avro fields against their types.
#ifndef TRIREME_SERVER_SCHEMAS_AVRO_DEFAULTS_H_
#define TRIREME_SERVER_SCHEMAS_AVRO_DEFAULTS_H_

#include <cstddef>

#include "nlohmann/json.hpp"
#include "server/schemas/avro_schema.h"
#include "server/schemas/step_budget.h"

namespace trireme {

// Checks the defaults of one schema, on one thread. Its work is bounded, as
// nested unions of records can take exponential time. After that, nothing fits.
class AvroDefaults {
 public:
  // The default of a union may fit any branch, as in Avro 1.12.
  bool Fits(const nlohmann::json& value, const AvroType& type);
  bool is_exhausted() const { return budget_.is_exhausted(); }

 private:
  static constexpr size_t kStepsMax = 2'000'000;

  bool FitsRecord(const nlohmann::json& value, const AvroType& record);
  bool AllFit(const nlohmann::json& values, const AvroType& type);

  StepBudget budget_{kStepsMax};
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_AVRO_DEFAULTS_H_
