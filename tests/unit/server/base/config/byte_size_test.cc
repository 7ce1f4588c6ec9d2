#include "proto/common/text/byte_size.h"

#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"
#include "server/base/config/machine_memory.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

TEST(ByteSizeTest, UnitsWithAnIAndThoseAloneArePowersOf1024) {
  EXPECT_EQ(ParseByteSize("512MiB"), 512u << 20);
  EXPECT_EQ(ParseByteSize("2GiB"), 2ull << 30);
  EXPECT_EQ(ParseByteSize("2G"), 2ull << 30);
  EXPECT_EQ(ParseByteSize("64k"), 64u << 10);
  EXPECT_EQ(ParseByteSize("3tib"), 3ull << 40);
  EXPECT_EQ(ParseByteSize("1.5 GiB"), 3ull << 29);
}

TEST(ByteSizeTest, UnitsWithAPlainBArePowersOf1000) {
  EXPECT_EQ(ParseByteSize("2GB"), 2'000'000'000u);
  EXPECT_EQ(ParseByteSize("0.5 mb"), 500'000u);
}

TEST(ByteSizeTest, PlainNumbersAreBytesToTheLast) {
  EXPECT_EQ(ParseByteSize("0"), 0u);
  EXPECT_EQ(ParseByteSize("1073741824"), 1u << 30);
  EXPECT_EQ(ParseByteSize("9007199254740993"), 9007199254740993u);
  EXPECT_EQ(ParseByteSize("100 B"), 100u);
}

TEST(ByteSizeTest, WhatIsNoAmountIsNone) {
  for (const char* text :
       {"", "GiB", "-1", "+1", "2GiBs", "2 apples", "2EiB", "1.2.3G", ".5G",
        "1.", "1e3", "0x10", "nan", "2,5G", "50%", "20000000TiB", " 1G"}) {
    EXPECT_EQ(ParseByteSize(text), std::nullopt) << text;
  }
}

TEST(ByteSizeTest, PartsAreOfTheWhole) {
  EXPECT_EQ(ParseByteSizeOrPart("50%", 4000), 2000u);
  EXPECT_EQ(ParseByteSizeOrPart("12.5 %", 4000), 500u);
  EXPECT_EQ(ParseByteSizeOrPart("100%", 4000), 4000u);
  EXPECT_EQ(ParseByteSizeOrPart("1KiB", 4000), 1024u);
  EXPECT_EQ(ParseByteSizeOrPart("101%", 4000), std::nullopt);
  EXPECT_EQ(ParseByteSizeOrPart("%", 4000), std::nullopt);
}

TEST(ByteSizeTest, TheTextIsReadAsWhatItWasMadeOf) {
  EXPECT_EQ(ByteSizeText(384u << 20), "384MiB");
  EXPECT_EQ(ByteSizeText(1u << 30), "1GiB");
  EXPECT_EQ(ByteSizeText(0), "0");
  for (const uint64_t bytes : {uint64_t{1}, uint64_t{1'000'000'007},
                               uint64_t{5} << 50, uint64_t{1536} << 20}) {
    EXPECT_EQ(ParseByteSize(ByteSizeText(bytes)), bytes);
  }
}

TEST(ByteSizeTest, TheMachineHasMemory) {
  EXPECT_GT(MachineMemoryBytes(), 64u << 20);
}

class CgroupMemoryTest : public ::testing::Test {
 protected:
  void Write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root_.path() + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << "\n";
  }
  std::optional<uint64_t> Limit() const {
    return CgroupMemoryLimit(root_.path());
  }

  const TemporaryDirectory root_;
};

TEST_F(CgroupMemoryTest, AContainerWithItsOwnNamespaceHasItsLimitAtTheTop) {
  Write("/proc/self/cgroup", "0::/");
  Write("/sys/fs/cgroup/memory.max", "max");
  EXPECT_EQ(Limit(), std::nullopt);
  Write("/sys/fs/cgroup/memory.max", "2000");
  EXPECT_EQ(Limit(), 2000u);
}

TEST_F(CgroupMemoryTest, AQuotaOfCpuTimeIsRoundedUpToCores) {
  Write("/proc/self/cgroup", "0::/pod\n3:cpu,cpuacct:/old");
  Write("/sys/fs/cgroup/pod/cpu.max", "max 100000");
  Write("/sys/fs/cgroup/cpu/old/cpu.cfs_quota_us", "-1");
  Write("/sys/fs/cgroup/cpu/old/cpu.cfs_period_us", "100000");
  EXPECT_EQ(CgroupCoreLimit(root_.path()), std::nullopt);
  Write("/sys/fs/cgroup/cpu/old/cpu.cfs_quota_us", "800000");
  EXPECT_EQ(CgroupCoreLimit(root_.path()), 8U);
  Write("/sys/fs/cgroup/pod/cpu.max", "250000 100000");
  EXPECT_EQ(CgroupCoreLimit(root_.path()), 3U);
}

TEST_F(CgroupMemoryTest, TheLowestLimitOnTheWayToTheRootCounts) {
  Write("/proc/self/cgroup", "0::/pod/container:1");
  Write("/sys/fs/cgroup/other/memory.max", "1000");
  Write("/sys/fs/cgroup/pod/container:1/memory.max", "3000");
  Write("/sys/fs/cgroup/pod/memory.max", "4000");
  EXPECT_EQ(Limit(), 3000u);
  Write("/sys/fs/cgroup/pod/memory.max", "2000");
  EXPECT_EQ(Limit(), 2000u);
}

TEST_F(CgroupMemoryTest, Version1UsesThePathOfTheMemoryController) {
  Write("/proc/self/cgroup", "5:hugetlb,memory:/service\n4:cpu:/other\n0::/");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  Write("/sys/fs/cgroup/memory/other/memory.limit_in_bytes", "1000");
  Write("/sys/fs/cgroup/memory/service/memory.limit_in_bytes", "2000");
  EXPECT_EQ(Limit(), 2000u);
}

TEST_F(CgroupMemoryTest, Version1TellsTheLimitsOfHiddenAncestors) {
  Write("/proc/self/cgroup", "4:memory:/task/abc");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  Write("/sys/fs/cgroup/memory/memory.stat",
        "cache 5\nhierarchical_memory_limit 2000\ntotal_rss 7");
  EXPECT_EQ(Limit(), 2000U);
}

TEST_F(CgroupMemoryTest, TheDefaultIsAQuarterOfTheMachineOrHalfOfALimit) {
  const auto default_mib = [this](uint64_t machine_mib) {
    return DefaultMemoryBytes(machine_mib << 20, root_.path()) >> 20;
  };
  const std::string slice = "/sys/fs/cgroup/system.slice";
  Write("/proc/self/cgroup", "0::/system.slice/triremed.service");
  Write(slice + "/triremed.service/memory.max", "max");
  Write(slice + "/triremed.service/memory.high", "max");
  EXPECT_EQ(default_mib(16'384), 4096U);
  EXPECT_EQ(default_mib(1024), 512U);
  Write(slice + "/memory.max", "6442450944");
  EXPECT_EQ(default_mib(16'384), 3072U);
  EXPECT_EQ(default_mib(8192), 2048U);
  Write(slice + "/triremed.service/memory.high", "2147483648");
  EXPECT_EQ(default_mib(16'384), 1024U);
  Write(slice + "/triremed.service/memory.max", "300000000");
  EXPECT_EQ(default_mib(16'384), 512U);
}

TEST_F(CgroupMemoryTest, AVersion1ContainerSeesOnlyItsOwnCgroup) {
  Write("/proc/self/cgroup", "4:memory:/docker/abc");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "2000");
  EXPECT_EQ(Limit(), 2000u);
}

}  // namespace
}  // namespace trireme
