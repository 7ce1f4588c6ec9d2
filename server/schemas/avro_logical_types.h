// Avro's logical types, which give a meaning to the numbers and bytes of an
// underlying type.
#ifndef TRIREME_SERVER_SCHEMAS_AVRO_LOGICAL_TYPES_H_
#define TRIREME_SERVER_SCHEMAS_AVRO_LOGICAL_TYPES_H_

#include <string>

#include "nlohmann/json.hpp"
#include "server/schemas/avro_schema.h"

namespace trireme {

// Sets the logical type of `type`, whose kind and size are known already. As
// the specification requires, an unknown or invalid logical type is ignored.
void ReadAvroLogicalType(const nlohmann::json& definition, AvroType* type);

// Whether `reader` gives the bytes of `writer` the meaning that they had.
bool KeepsAvroMeaning(const AvroType& reader, const AvroType& writer);

// "decimal(9, 2)" or "date", or the underlying type if there is no logical one.
std::string DescribeAvroLogicalType(const AvroType& type);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_AVRO_LOGICAL_TYPES_H_
