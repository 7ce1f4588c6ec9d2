// How much memory and CPU time this process may use.
#ifndef TRIREME_SERVER_BASE_CONFIG_MACHINE_MEMORY_H_
#define TRIREME_SERVER_BASE_CONFIG_MACHINE_MEMORY_H_

#include <cstdint>
#include <optional>
#include <string>

namespace trireme {

// The lowest memory limit of this process's cgroup and its ancestors, in cgroup
// v1 or v2. `root` is the directory that has `proc` and `sys`.
std::optional<uint64_t> CgroupMemoryLimit(const std::string& root);
// The same for its quota of CPU time, in cores and rounded up.
std::optional<uint32_t> CgroupCoreLimit(const std::string& root);

// What this process may have of the machine: its memory, or what its container
// or service is given, if that is less. 0: the system does not say.
uint64_t MachineMemoryBytes();

// What a node takes unless `memory` is set (docs/operate/sizing.md#memory): a
// quarter of the machine, which three nodes may share, but at most half of a
// limit of its cgroup, and at least kMemoryBytesMin.
uint64_t DefaultMemoryBytes(uint64_t physical_bytes, const std::string& root);
uint64_t DefaultMemoryBytes();

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_MACHINE_MEMORY_H_
