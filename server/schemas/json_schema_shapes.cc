#include "server/schemas/json_schema_shapes.h"

#include <map>
#include <numeric>
#include <utility>

#include "absl/strings/string_view.h"

namespace trireme {
namespace {

constexpr size_t kRefinementStepsMax = 1'000'000;

}  // namespace

// Partition refinement, which also works for recursive schemas: nodes start in
// groups by signature, and a group splits while its nodes' children differ.
JsonSchemaShapes::JsonSchemaShapes(const JsonSchema& first,
                                   const JsonSchema& second)
    : first_count_(first.nodes().size()) {
  std::vector<const Subschema*> nodes;
  std::map<absl::string_view, size_t> signatures;
  for (const JsonSchema* const schema : {&first, &second}) {
    for (const Subschema& node : schema->nodes()) {
      indexes_[&node] = nodes.size();
      nodes.push_back(&node);
      shapes_.push_back(
          signatures.emplace(node.signature, signatures.size()).first->second);
    }
  }
  size_t group_count = signatures.size();
  for (size_t steps = 0; steps < kRefinementStepsMax;) {
    std::map<std::vector<size_t>, size_t> groups;
    std::vector<size_t> refined(nodes.size());
    for (size_t i = 0; i < nodes.size(); ++i) {
      std::vector<size_t> key = {shapes_[i]};
      for (const Subschema* const child : nodes[i]->children)
        key.push_back(shapes_[indexes_.at(child)]);
      steps += key.size();
      refined[i] = groups.emplace(std::move(key), groups.size()).first->second;
    }
    if (groups.size() == group_count) return;
    group_count = groups.size();
    shapes_ = std::move(refined);
  }
  // Unfinished groups prove nothing, so every node gets its own.
  std::iota(shapes_.begin(), shapes_.end(), 0);
}

bool JsonSchemaShapes::AreSame(const Subschema& one,
                               const Subschema& other) const {
  const auto left = indexes_.find(&one);
  const auto right = indexes_.find(&other);
  return left != indexes_.end() && right != indexes_.end() &&
         shapes_[left->second] == shapes_[right->second];
}

bool JsonSchemaShapes::IsOfSecond(const Subschema& node) const {
  const auto found = indexes_.find(&node);
  return found != indexes_.end() && found->second >= first_count_;
}

}  // namespace trireme
