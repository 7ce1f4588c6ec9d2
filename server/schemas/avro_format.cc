#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/schemas/avro_logical_types.h"
#include "server/schemas/avro_schema.h"
#include "server/schemas/definition_json.h"
#include "server/schemas/schema_formats.h"
#include "server/schemas/step_budget.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using Kind = AvroType::Kind;

constexpr absl::string_view kAvroSchemaName = "Avro schema";
constexpr size_t kAvroStepsMax = 50'000'000;

// As these are read: written as the first, read as one of the others.
bool IsPromoted(Kind written, Kind read) {
  switch (written) {
    case Kind::kInt:
      return read == Kind::kLong || read == Kind::kFloat ||
             read == Kind::kDouble;
    case Kind::kLong:
      return read == Kind::kFloat || read == Kind::kDouble;
    case Kind::kFloat:
      return read == Kind::kDouble;
    case Kind::kString:
      return read == Kind::kBytes;
    case Kind::kBytes:
      return read == Kind::kString;
    default:
      return false;
  }
}

absl::string_view WithoutNamespace(absl::string_view name) {
  const size_t dot = name.rfind('.');
  return dot == absl::string_view::npos ? name : name.substr(dot + 1);
}

bool HasSameName(const AvroType& reader, const AvroType& writer) {
  return WithoutNamespace(reader.name) == WithoutNamespace(writer.name) ||
         absl::c_linear_search(reader.aliases, writer.name);
}

// How well a branch of the reader's union matches the writer's type, or 0.
int MatchRank(const AvroType& branch, const AvroType& writer) {
  if (branch.kind != writer.kind)
    return IsPromoted(writer.kind, branch.kind) ? 1 : 0;
  if (branch.name == writer.name) return 4;
  if (absl::c_linear_search(branch.aliases, writer.name)) return 3;
  return HasSameName(branch, writer) ? 2 : 0;
}

// A decoder picks one branch by kind and name, and does not try another if
// the contents of that one do not fit. Returns null if none matches.
const AvroType* PickBranch(const AvroType& reader, const AvroType& writer) {
  const AvroType* best = nullptr;
  int best_rank = 0;
  for (const AvroType* const branch : reader.parts) {
    const int rank = MatchRank(*branch, writer);
    if (rank <= best_rank) continue;
    best = branch;
    best_rank = rank;
  }
  return best;
}

// Finds what is in the way of reading; each pair of named types is looked at
// once.
class AvroReading {
 public:
  // Empty: nothing is. `at`: where the types stand, "order.total".
  std::string Check(const AvroType& reader, const AvroType& writer,
                    const std::string& at) {
    if (!budget_.Spend(CostOf(reader, at))) return TooComplex();
    if (writer.kind == Kind::kUnion) {
      for (const AvroType* const part : writer.parts) {
        std::string problem = Check(reader, *part, at);
        if (!problem.empty()) return problem;
      }
      return "";
    }
    if (reader.kind == Kind::kUnion) {
      const AvroType* const branch = PickBranch(reader, writer);
      return branch == nullptr ? Differ(reader, writer, at)
                               : Check(*branch, writer, at);
    }
    if (reader.kind != writer.kind && !IsPromoted(writer.kind, reader.kind))
      return Differ(reader, writer, at);
    if (!KeepsAvroMeaning(reader, writer)) {
      return absl::StrCat(
          at, " was written as ", DescribeAvroLogicalType(writer),
          ", and would be misread as ", DescribeAvroLogicalType(reader));
    }
    if (reader.name.empty()) {
      return reader.parts.empty()
                 ? ""
                 : Check(*reader.parts[0], *writer.parts[0], at + "[]");
    }
    const auto [known, is_new] =
        known_.emplace(std::pair(&reader, &writer), "");
    if (!is_new) return known->second;
    if (depth_ == kComparisonDepthMax) return TooComplex();
    ++depth_;
    known->second = CheckNamed(reader, writer, at);
    --depth_;
    return known->second;
  }

 private:
  // One step is about one comparison of two names.
  static size_t CostOf(const AvroType& reader, const std::string& at) {
    size_t steps = 16 + at.size() / 16 + reader.aliases.size();
    for (const AvroType* const part : reader.parts)
      steps += 1 + part->aliases.size() + part->name.size() / 16;
    return steps;
  }

  static std::string TooComplex() {
    return absl::StrCat("the schemas are too complex to compare within ",
                        kAvroStepsMax, " steps and ", kComparisonDepthMax,
                        " levels");
  }

  static std::string Differ(const AvroType& reader, const AvroType& writer,
                            const std::string& at) {
    return absl::StrCat(at, " was written as ", DescribeAvroType(writer),
                        ", which cannot be read as ", DescribeAvroType(reader));
  }

  std::string CheckNamed(const AvroType& reader, const AvroType& writer,
                         const std::string& at) {
    if (!HasSameName(reader, writer)) return Differ(reader, writer, at);
    if (reader.kind == Kind::kFixed) {
      if (reader.size == writer.size) return "";
      return absl::StrCat(at, " was written with ", writer.size,
                          " bytes, and is read with ", reader.size);
    }
    if (reader.kind == Kind::kEnum) {
      budget_.Spend(16 * (reader.symbols.size() + writer.symbols.size()));
      const std::set<absl::string_view> known(reader.symbols.begin(),
                                              reader.symbols.end());
      for (const std::string& symbol : writer.symbols) {
        if (reader.has_default || known.contains(symbol)) continue;
        return absl::StrCat(at, " may have been written as ", symbol,
                            ", which the reader's enum does not have");
      }
      return "";
    }
    for (const AvroField& field : reader.fields) {
      const std::string place = absl::StrCat(at, ".", field.name);
      if (!budget_.Spend(8 + place.size() / 16 +
                         writer.fields.size() * (1 + field.aliases.size()))) {
        return TooComplex();
      }
      bool is_written = false;
      // Decoders differ on whether a name or an alias wins, so both must fit.
      for (const AvroField& written : writer.fields) {
        if (written.name != field.name &&
            !absl::c_linear_search(field.aliases, written.name)) {
          continue;
        }
        is_written = true;
        std::string problem = Check(*field.type, *written.type, place);
        if (!problem.empty()) return problem;
      }
      if (!is_written && !field.has_default) {
        return absl::StrCat(place,
                            " is missing from the writer's schema, and has no "
                            "default in the reader's");
      }
    }
    return "";
  }

  std::map<std::pair<const AvroType*, const AvroType*>, std::string> known_;
  StepBudget budget_{kAvroStepsMax};
  int depth_ = 0;
};

absl::StatusOr<AvroSchema> ParseSchema(absl::string_view definition) {
  ASSIGN_OR_RETURN(const nlohmann::json parsed,
                   ParseDefinitionJson(definition));
  return AvroSchema::Parse(parsed);
}

}  // namespace

absl::StatusOr<std::string> AvroFormat::Normalize(
    absl::string_view definition) const {
  const absl::StatusOr<nlohmann::json> parsed = ParseDefinitionJson(definition);
  if (parsed.ok()) return parsed->dump();
  return AsValidity(kAvroSchemaName, parsed.status());
}

absl::Status AvroFormat::Validate(absl::string_view definition) const {
  const absl::StatusOr<AvroSchema> schema = ParseSchema(definition);
  return AsValidity(kAvroSchemaName,
                    schema.ok() ? schema->flaw() : schema.status());
}

absl::Status AvroFormat::CheckReads(absl::string_view reader,
                                    absl::string_view writer) const {
  const absl::StatusOr<AvroSchema> read = ParseSchema(reader);
  if (!read.ok()) return NotComparable(read.status());
  const absl::StatusOr<AvroSchema> written = ParseSchema(writer);
  if (!written.ok()) return NotComparable(written.status());
  const absl::string_view name = WithoutNamespace(read->root().name);
  return AsCompatibility(
      AvroReading().Check(read->root(), written->root(),
                          name.empty() ? "the value" : std::string(name)));
}

}  // namespace trireme
