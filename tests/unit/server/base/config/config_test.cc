#include "server/base/config/config.h"

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/base/config/address.h"
#include "server/base/config/machine_memory.h"
#include "tests/unit/server/base/config/scratch_home.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

constexpr char kGood[] = R"(cluster: test
node: 1
zone: a
data_dir: /data
listen: 127.0.0.1:7420
peer_listen: 127.0.0.1:7425
peers:
  - {id: 2, zone: b, address: 'host-b:7425'}
  - {id: 3, zone: c, address: 'host-c:7425'}
)";

std::string Replace(std::string text, const std::string& from,
                    const std::string& to) {
  const size_t at = text.find(from);
  EXPECT_NE(at, std::string::npos) << from;
  return text.replace(at, from.size(), to);
}

std::string ErrorOf(const std::string& text) {
  const auto config = ParseNodeConfig(text, "a.yaml");
  return config.ok() ? "no error" : std::string(config.status().message());
}

TEST(ConfigTest, FlagsAndSizesMayBeSpelledAsElsewhere) {
  const auto config = ParseNodeConfig(
      absl::StrCat(kGood, "auto_balance: False\ninsecure: True\ndisk: 2Gi\n"),
      "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_FALSE(config->auto_balance);
  EXPECT_TRUE(config->insecure);
  EXPECT_EQ(config->disk, uint64_t{2} << 30);
}

TEST(ConfigTest, ThreadsFollowTheCoresAndTheMemoryUnlessTheyAreSet) {
  const auto counts = [](uint32_t cores, uint64_t memory) {
    const ThreadCounts threads = ThreadCounts::For(cores, memory);
    return std::vector{threads.http, threads.read, threads.wake,
                       threads.workers};
  };
  EXPECT_THAT(counts(1, 64ULL << 30), testing::ElementsAre(2, 4, 2, 2));
  EXPECT_THAT(counts(32, 64ULL << 30), testing::ElementsAre(32, 16, 8, 8));
  EXPECT_THAT(counts(32, 1 << 30), testing::ElementsAre(8, 4, 2, 2));

  const auto config = ParseNodeConfig(
      absl::StrCat(kGood, "threads: {http: 5, workers: 3}\n"), "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->threads.http, 5U);
  EXPECT_EQ(config->threads.workers, 3U);
  EXPECT_GE(config->threads.read, 4U);
  EXPECT_THAT(ErrorOf(absl::StrCat(kGood, "threads: {http: 0}\n")),
              HasSubstr("threads.http"));
}

TEST(ConfigTest, TextThatWouldBeIgnoredIsAnError) {
  const std::string good = kGood;
  const std::string keys = "access_keys: /keys\n";
  EXPECT_THAT(ErrorOf(good + "---\n" + keys),
              HasSubstr("a.yaml:11: a second YAML document"));
  const std::string indented =
      " " + absl::StrReplaceAll(good, {{"\n", "\n "}}) + "\n";
  for (const std::string& before :
       {good + "...\n", good + "---\n---\n", indented})
    EXPECT_THAT(ErrorOf(before + keys), HasSubstr("a second YAML document"));
  for (const std::string& after : {"--- " + keys, std::string("---\n[}")})
    EXPECT_THAT(ErrorOf(good + after), HasSubstr("not valid YAML"));
  EXPECT_THAT(ErrorOf(","), HasSubstr("a.yaml"));
  for (const char* quote : {"'", "\""}) {
    EXPECT_THAT(
        ErrorOf(absl::StrCat(good, "iterator_secret: ", quote, "a\n", keys)),
        HasSubstr("a quote is never closed"));
  }
  EXPECT_THAT(ErrorOf(good + "%" + keys), HasSubstr("a.yaml:10: unknown YAML"));
  EXPECT_EQ(ErrorOf("# A comment\n---\n" + good + "---\n# Another\n"),
            "no error");
}

TEST(ConfigTest, AFileMayHaveAnyLineEndsAndAByteOrderMark) {
  const std::string text = absl::StrCat(kGood, "# Keys\naccess_keys: /keys\n");
  const std::string windows = absl::StrReplaceAll(text, {{"\n", "\r\n"}});
  std::string utf16 = "\xFF\xFE";
  for (const char c : windows) utf16 += {c, '\0'};
  for (const std::string& saved : {windows, "\xEF\xBB\xBF" + windows, utf16,
                                   Replace(text, "Keys\n", "Keys\r")}) {
    const auto config = ParseNodeConfig(saved, "a.yaml");
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_EQ(config->access_keys, "/keys");
  }
}

TEST(ConfigTest, APlaceholderIsAnError) {
  const auto error_of = [](absl::string_view secret) {
    return ErrorOf(absl::StrCat(kGood, "iterator_secret: ", secret));
  };
  for (const char* value :
       {"${SECRET}", "a-${SECRET:-b}", "$SECRET", "$secret", "$(cat secret)",
        "a-$(B)", "a-$SECRET", "'{{ secret }}'", "'%SECRET%'", "<secret>"}) {
    EXPECT_THAT(error_of(value),
                HasSubstr("a.yaml:10: iterator_secret contains a placeholder"));
  }
  EXPECT_THAT(error_of("!env SECRET"), HasSubstr("has a YAML tag"));
  for (const char* value : {"'!env SECRET'", "!!str 1234", "pa$$w0rd", "$a+b"})
    EXPECT_EQ(error_of(value), "no error");
  EXPECT_EQ(ErrorOf(absl::StrCat(kGood, "master_keys_command: cat ${KEYS}")),
            "no error");
}

TEST(ConfigTest, AnEmptyValueIsAnError) {
  for (const char* setting :
       {"access_keys: @", "master_keys: @", "master_keys_command: @",
        "iterator_secret: @", "audit_log: @", "tier: @", "insecure: @",
        "tls: {certificate: a, key: b, ca: @}",
        "kinesis: {listen: 'localhost:1', access_keys: @}"}) {
    const auto error_of = [&](const char* value) {
      return ErrorOf(kGood + Replace(setting, "@", value));
    };
    EXPECT_THAT(error_of("''"), HasSubstr("must not be empty")) << setting;
    EXPECT_THAT(error_of("' '"), HasSubstr("must not be empty")) << setting;
    EXPECT_THAT(error_of("null"), HasSubstr("has no value")) << setting;
  }
}

TEST(ConfigTest, AllowedHostsAreAListOfNames) {
  const auto error_of = [](absl::string_view value) {
    return ErrorOf(absl::StrCat(kGood, "allowed_hosts: ", value));
  };
  EXPECT_EQ(error_of("[a.example.com, '*.example.com']"), "no error");
  for (const char* value :
       {"['*']", "['']", "['a.test:80']", "['${HOST}']", "['http://a.test']"})
    EXPECT_THAT(error_of(value), HasSubstr("must be a host name")) << value;
  for (const char* value : {"a.test", "[[a.test]]", ""})
    EXPECT_THAT(error_of(value), HasSubstr("must be a list")) << value;
}

TEST(ConfigTest, AMinimalFileGetsTheDefaults) {
  const auto config = ParseNodeConfig(kGood, "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->node, NodeId(1));
  EXPECT_EQ(config->advertise, "127.0.0.1:7420");
  EXPECT_EQ(config->groups, 8u);
  EXPECT_EQ(config->shards_together, 8u);
  EXPECT_EQ(config->read, ReadFrom::kLeader);
  EXPECT_EQ(config->account.id, "000000000000");
  ASSERT_EQ(config->peers.size(), 2u);
  EXPECT_EQ(config->peers[1].address, "host-c:7425");
  EXPECT_EQ(config->NodeIds(),
            (std::vector<NodeId>{NodeId(1), NodeId(2), NodeId(3)}));
}

TEST(ConfigTest, FirehoseHasEndpointsAndATimeout) {
  const auto plain = ParseNodeConfig(kGood, "a.yaml");
  ASSERT_TRUE(plain.ok()) << plain.status();
  EXPECT_TRUE(plain->channels.endpoints.empty());
  EXPECT_EQ(plain->channels.function_timeout, absl::Seconds(60));
  const auto config = ParseNodeConfig(std::string(kGood) + R"(firehose:
  function_timeout_seconds: 300
  http_endpoints:
    - {url: 'https://logs.example/in', ca: /ca.pem}
    - {url: 'http://other.example:81'}
)",
                                      "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->channels.function_timeout, absl::Minutes(5));
  EXPECT_THAT(config->channels.endpoints,
              ::testing::ElementsAre(
                  ::testing::FieldsAre("https://logs.example/in", "/ca.pem"),
                  ::testing::FieldsAre("http://other.example:81", "")));
}

TEST(ConfigTest, MistakesInTheFirehoseSectionAreNamed) {
  const auto error_of = [](const std::string& keys) {
    return ErrorOf(std::string(kGood) + "firehose: {" + keys + "}\n");
  };
  for (const std::string url :
       {"logs.example", "https://", "https:///in", "ftp://logs.example",
        "https://*.example", "https://me@logs.example", "https://a/?b"}) {
    EXPECT_THAT(error_of("http_endpoints: [{url: '" + url + "'}]"),
                HasSubstr("is " + url + "; it must be"));
  }
  EXPECT_THAT(error_of("http_endpoints: [{ca: /a}]"), HasSubstr("url"));
  EXPECT_THAT(error_of("http_endpoints: [{url: 'https://a', key: b}]"),
              HasSubstr("key"));
  EXPECT_THAT(error_of("endpoints: []"), HasSubstr("endpoints"));
  for (const std::string seconds : {"0", "301"}) {
    EXPECT_THAT(error_of("function_timeout_seconds: " + seconds),
                HasSubstr("function_timeout_seconds"));
  }
}

TEST(ConfigTest, TheExamplesLoadAndNameEachOther) {
  std::vector<NodeConfig> configs;
  for (const char* zone : {"a", "b", "c"}) {
    const auto config = LoadNodeConfig(std::string(TRIREME_SOURCE_DIR) +
                                       "/deploy/config/zone-" + zone + ".yaml");
    ASSERT_TRUE(config.ok()) << config.status();
    configs.push_back(*config);
  }
  for (const NodeConfig& config : configs) {
    for (const PeerConfig& peer : config.peers) {
      const NodeConfig& other = configs[peer.node.value() - 1];
      EXPECT_EQ(peer.address, other.peer_listen);
      EXPECT_EQ(peer.zone, other.zone);
      EXPECT_EQ(config.cluster, other.cluster);
    }
  }
}

// The configurations in the ConfigMap of deploy/kubernetes.
std::vector<std::string> ConfigsForKubernetes() {
  std::ifstream file(TRIREME_SOURCE_DIR "/deploy/kubernetes/trireme.yaml");
  std::vector<std::string> configs;
  bool within = false;
  for (std::string line; std::getline(file, line);) {
    if (line.rfind("    ", 0) == 0) {
      if (within) configs.back() += line.substr(4) + "\n";
      continue;
    }
    within = line.rfind("  trireme-", 0) == 0;
    if (within) configs.emplace_back();
  }
  return configs;
}

// Those of deploy/config/FOLDER.
std::vector<NodeConfig> ConfigsForCompose(const std::string& folder) {
  std::vector<NodeConfig> configs;
  for (const char* const zone : {"a", "b", "c"}) {
    const auto config = LoadNodeConfig(TRIREME_SOURCE_DIR "/deploy/config/" +
                                       folder + "/zone-" + zone + ".yaml");
    EXPECT_TRUE(config.ok()) << config.status();
    if (config.ok()) configs.push_back(*config);
  }
  return configs;
}

TEST(ConfigTest, NodesOfTheComposeFileHaveWhatPrometheusAsksFor) {
  const std::vector<NodeConfig> configs = ConfigsForCompose("compose");
  ASSERT_EQ(configs.size(), 3u);
  for (const NodeConfig& config : configs) {
    ASSERT_TRUE(config.operations.has_value());
    EXPECT_EQ(config.operations->listen, "0.0.0.0:7480");
  }
}

TEST(ConfigTest, NodesOfTheComposeFileWithTlsAskWhoCalls) {
  const std::vector<NodeConfig> configs = ConfigsForCompose("compose-tls");
  ASSERT_EQ(configs.size(), 3u);
  for (const NodeConfig& config : configs) {
    EXPECT_FALSE(config.LetsStrangersIn());
    EXPECT_FALSE(config.insecure);
  }
}

TEST(ConfigTest, NodesForKubernetesFitTogetherAndAskWhoCalls) {
  std::vector<NodeConfig> configs;
  for (const std::string& text : ConfigsForKubernetes()) {
    const auto config = ParseNodeConfig(text, "trireme.yaml");
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_FALSE(config->LetsStrangersIn());
    EXPECT_FALSE(config->insecure);
    configs.push_back(*config);
  }
  ASSERT_EQ(configs.size(), 3u);
  for (const NodeConfig& config : configs) {
    for (const PeerConfig& peer : config.peers) {
      EXPECT_EQ(peer.zone, configs[peer.node.value() - 1].zone);
    }
  }
}

TEST(ConfigTest, EncryptingNewStreamsNeedsAMasterKey) {
  const std::string text = std::string(kGood) + "encrypt_new_streams: true\n";
  EXPECT_THAT(ErrorOf(text), HasSubstr("needs a master key"));
  const auto config = ParseNodeConfig(text + "master_keys: a\n", "node.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_TRUE(config->encrypts_new_streams);
}

TEST(ConfigTest, NodesOfComposeAndKubernetesHaveAMasterKey) {
  for (const char* const folder : {"compose", "compose-tls"}) {
    for (const NodeConfig& config : ConfigsForCompose(folder))
      EXPECT_NE(config.master_keys.file, "");
  }
  for (const std::string& text : ConfigsForKubernetes())
    EXPECT_NE(ParseNodeConfig(text, "trireme.yaml")->master_keys.file, "");
}

TEST(ConfigTest, EachSecretHasOneSource) {
  EXPECT_THAT(ErrorOf(std::string(kGood) +
                      "master_keys: a\nmaster_keys_command: cat a\n"),
              HasSubstr("cannot be combined with `master_keys`"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "access_keys: a\nkinesis: {listen: "
                                           "'127.0.0.1:1', access_keys: b}\n"),
              HasSubstr("remove one of them"));
}

TEST(ConfigTest, ThePortForOperationsIsClosedToOthers) {
  const std::string open =
      std::string(kGood) + "operations: {listen: '0.0.0.0:7480'}\n";
  EXPECT_THAT(ErrorOf(open), HasSubstr("operations.listen"));
  EXPECT_TRUE(ParseNodeConfig(open + "insecure: true\n", "a.yaml").ok());
}

TEST(ConfigTest, AnUnknownKeyIsNamedWithItsLineAndWhatIsAllowed) {
  const std::string error = ErrorOf(std::string(kGood) + "grups: 8\n");
  EXPECT_THAT(error, HasSubstr("a.yaml:10: unknown key 'grups'"));
  EXPECT_THAT(error, HasSubstr("did you mean 'groups'?"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "something: 8\n"),
              HasSubstr("allowed here: access_keys, account, advertise"));
  EXPECT_THAT(ErrorOf(Replace(kGood, "{id: 2,", "{id: 2, port: 1,")),
              HasSubstr("a.yaml:8: unknown key 'peers[0].port'"));
}

TEST(ConfigTest, WrongValuesAreNamedWithWhatIsAllowed) {
  EXPECT_THAT(ErrorOf(Replace(kGood, "node: 1", "node: one")),
              HasSubstr("a.yaml:2: node is 'one'; it must be a number from 1 "
                        "to 65535"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "read: fast\n"),
              HasSubstr("read is 'fast'; allowed: leader, nearest"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "durability: interval\n"),
              HasSubstr("allowed: fsync"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "shards_together: 0\n"),
              HasSubstr("it must be a number from 1 to 10000"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "groups: [1]\n"),
              HasSubstr("groups must be a single value"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "insecure: maybe\n"),
              HasSubstr("it must be true or false"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "account: 12\n"),
              HasSubstr("12 digits"));
  EXPECT_THAT(ErrorOf(Replace(kGood, "zone: a\n", "")),
              HasSubstr("key 'zone' is missing"));
  EXPECT_THAT(ErrorOf(Replace(kGood, "'host-b:7425'", "host-b")),
              HasSubstr("peers[0].address 'host-b' is not an address"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "node: 2\n"),
              HasSubstr("key 'node' is given twice"));
}

TEST(ConfigTest, MemoryAndDiskAreSizes) {
  const auto neither = ParseNodeConfig(kGood, "a.yaml");
  ASSERT_TRUE(neither.ok());
  EXPECT_EQ(neither->memory, DefaultMemoryBytes());
  EXPECT_TRUE(neither->memory_is_default);
  EXPECT_EQ(neither->disk, 0u);
  const auto both = ParseNodeConfig(
      std::string(kGood) + "memory: 2GiB\ndisk: 500GB\n", "a.yaml");
  ASSERT_TRUE(both.ok()) << both.status();
  EXPECT_EQ(both->memory, 2ull << 30);
  EXPECT_FALSE(both->memory_is_default);
  EXPECT_EQ(both->disk, 500'000'000'000u);
  const auto all = ParseNodeConfig(std::string(kGood) + "memory: 100%\n", "");
  ASSERT_TRUE(all.ok()) << all.status();
  EXPECT_EQ(all->memory, MachineMemoryBytes());
}

TEST(ConfigTest, WrongSizesAreNamedWithWhatIsAllowed) {
  EXPECT_EQ(ErrorOf(std::string(kGood) + "memory: much\n"),
            "a.yaml:10: memory is 'much'; it must be a size like 512MiB, 2GiB "
            "or 2GB, or a percentage of the available memory like 50%");
  EXPECT_EQ(ErrorOf(std::string(kGood) + "memory: 100MiB\n"),
            "a.yaml:10: memory is '100MiB'; a node needs at least 512MiB");
  EXPECT_EQ(ErrorOf(std::string(kGood) + "disk: 50%\n"),
            "a.yaml:10: disk is '50%'; it must be a size like 512MiB, 2GiB or "
            "2GB");
  EXPECT_EQ(ErrorOf(std::string(kGood) + "disk: 0\n"),
            "a.yaml:10: disk is '0'; a node needs at least 1GiB");
}

TEST(ConfigTest, ATooSmallPercentageIsShownAsASize) {
  EXPECT_THAT(ErrorOf(std::string(kGood) + "memory: 0%\n"),
              HasSubstr("memory is '0%', which is 0MiB here; a node needs"));
}

TEST(ConfigTest, AKeyWithTwoNamesTakesEitherButNotBoth) {
  const std::string aliases =
      std::string(kGood) +
      "replication_groups: 4\ninitial_shards_per_group: 2\n";
  const auto config = ParseNodeConfig(aliases, "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->groups, 4u);
  EXPECT_EQ(config->shards_together, 2u);
  EXPECT_EQ(ErrorOf(aliases + "groups: 4\n"),
            "a.yaml:10: replication_groups is another name for `groups`; "
            "remove one of them");
  EXPECT_THAT(ErrorOf(aliases + "shards_together: 2\n"),
              HasSubstr("another name for `shards_together`"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "replication_groups: 0\n"),
              HasSubstr("replication_groups is '0'"));
}

TEST(ConfigTest, EveryPathHasItsTildeExpanded) {
  const ScratchHome home;
  const std::string text = Replace(kGood, "/data", "~/x") + R"(
tls: &tls {certificate: ~/x, key: ~/x, ca: ~/x}
peer_tls: *tls
kinesis: {listen: '127.0.0.1:1', tls: *tls}
operations: {listen: '127.0.0.1:2', tls: *tls}
oidc_issuers: [{issuer: a, jwks_file: ~/x, ca: ~/x}]
access_keys: ~/x
audit_log: ~/x
master_keys: ~/x
channels: ~/x
transformers: ~/x
iterator_secret: ~/x
)";
  const auto config = ParseNodeConfig(text, "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  std::vector<std::string> paths = {config->data_dir,
                                    config->access_keys,
                                    config->audit_log,
                                    config->master_keys.file,
                                    config->channels.buckets,
                                    config->channels.transformers,
                                    config->oidc_issuers[0].jwks_file,
                                    config->oidc_issuers[0].ca};
  for (const auto& tls : {config->tls, config->peer_tls, config->kinesis->tls,
                          config->operations->tls}) {
    paths.insert(paths.end(), {tls->certificate, tls->key, tls->ca});
  }
  const auto aws_only = ParseNodeConfig(
      std::string(kGood) +
          "kinesis: {listen: '127.0.0.1:1', access_keys: ~/x}\n",
      "a.yaml");
  ASSERT_TRUE(aws_only.ok()) << aws_only.status();
  paths.push_back(aws_only->kinesis->access_keys);
  EXPECT_THAT(paths, ::testing::Each(home.path() + "/x"));
  EXPECT_EQ(config->iterator_secret, "~/x");
  EXPECT_THAT(config->warnings, ::testing::IsEmpty());
}

TEST(ConfigTest, AnExistingTildeDirectoryStaysInUse) {
  const ScratchHome home;
  std::filesystem::create_directories("~/data");
  const auto config =
      ParseNodeConfig(Replace(kGood, "/data", "~/data"), "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->data_dir, "~/data");
  EXPECT_THAT(config->warnings,
              ::testing::ElementsAre(
                  HasSubstr("a.yaml:4: data_dir '~/data' is not expanded")));
}

TEST(ConfigTest, APathThatCannotBeExpandedIsAnError) {
  const ScratchHome home;
  EXPECT_THAT(ErrorOf(Replace(kGood, "/data", "$HOME/data")),
              HasSubstr("a.yaml:4: data_dir '$HOME/data' contains a variable"));
  EXPECT_THAT(ErrorOf(Replace(kGood, "/data", "'~'")),
              HasSubstr("use a subdirectory"));
  EXPECT_THAT(ErrorOf(Replace(kGood, "/data", "~")),
              HasSubstr("data_dir has no value"));
}

TEST(ConfigTest, AllErrorsAreToldTogether) {
  const std::string error =
      ErrorOf(Replace(std::string(kGood) + "x: 1\n", "node: 1", "node: 0"));
  EXPECT_THAT(error, HasSubstr("unknown key 'x'"));
  EXPECT_THAT(error, HasSubstr("node is '0'"));
}

TEST(ConfigTest, LimitsAreAProfileThatStreamsMayDifferFrom) {
  const auto none = ParseNodeConfig(kGood, "a.yaml");
  ASSERT_TRUE(none.ok());
  EXPECT_FALSE(none->limits.LimitAny());
  const auto all = ParseNodeConfig(
      std::string(kGood) + "limits: kinesis\nstream_limits: {fast: none}\n",
      "a.yaml");
  ASSERT_TRUE(all.ok()) << all.status();
  EXPECT_TRUE(all->limits.LimitsAccount());
  EXPECT_TRUE(all->limits.LimitsStream("orders"));
  EXPECT_FALSE(all->limits.LimitsStream("fast"));
  const auto one = ParseNodeConfig(
      std::string(kGood) + "stream_limits: {slow: kinesis}\n", "a.yaml");
  ASSERT_TRUE(one.ok()) << one.status();
  EXPECT_TRUE(one->limits.LimitAny());
  EXPECT_FALSE(one->limits.LimitsAccount());
  EXPECT_TRUE(one->limits.LimitsStream("slow"));
  EXPECT_FALSE(one->limits.LimitsStream("orders"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "limits: aws\n"),
              HasSubstr("limits is 'aws'; allowed: none, kinesis"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "stream_limits: {slow: yes}\n"),
              HasSubstr("stream_limits.slow is 'yes'; allowed: none, kinesis"));
  EXPECT_THAT(ErrorOf(std::string(kGood) + "stream_limits: {'a b': none}\n"),
              HasSubstr("stream_limits.a b is not a valid stream name"));
}

TEST(ConfigTest, WhatIsNotYamlIsAnError) {
  EXPECT_THAT(ErrorOf("a: [1"), HasSubstr("not valid YAML"));
  EXPECT_THAT(ErrorOf("- 1\n- 2\n"), HasSubstr("must be a mapping"));
  EXPECT_THAT(ErrorOf(""), HasSubstr("key 'cluster' is missing"));
  EXPECT_FALSE(LoadNodeConfig("/does/not/exist.yaml").ok());
}

TEST(ConfigTest, AClusterIsThreeNodesInThreeZones) {
  EXPECT_THAT(ErrorOf(Replace(
                  kGood, "  - {id: 3, zone: c, address: 'host-c:7425'}\n", "")),
              HasSubstr("exactly 3 nodes"));
  EXPECT_THAT(ErrorOf(Replace(kGood, "zone: c", "zone: b")),
              HasSubstr("zones that differ"));
  EXPECT_THAT(ErrorOf(Replace(kGood, "id: 3", "id: 1")),
              HasSubstr("ids that differ"));
}

TEST(ConfigTest, ANodeMayBeToldOfOneOtherOnly) {
  const std::string good = kGood;
  const std::string head = good.substr(0, good.find("peers:"));
  const auto config = ParseNodeConfig(head + "join: host-c:7425\n", "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->join, "host-c:7425");
  EXPECT_TRUE(config->peers.empty());
  // The cluster knows the rest.
  const auto short_one = ParseNodeConfig(
      Replace(head, "zone: a\n", "") + "join: host-c:7425\n", "a.yaml");
  ASSERT_TRUE(short_one.ok()) << short_one.status();
  EXPECT_EQ(short_one->zone, "");
  EXPECT_EQ(short_one->groups, 0u);
  EXPECT_THAT(ErrorOf(good + "join: host-c:7425\n"),
              HasSubstr("join cannot be combined with `peers`"));
  EXPECT_THAT(ErrorOf(head + "join: host-c\n"),
              HasSubstr("join 'host-c' is not an address"));
}

TEST(ConfigTest, AnExposedAddressNeedsTlsOrConsent) {
  const std::string exposed =
      Replace(kGood, "listen: 127.0.0.1:7420", "listen: 0.0.0.0:7420");
  EXPECT_THAT(ErrorOf(exposed), HasSubstr("insecure: true"));
  EXPECT_EQ(ErrorOf(exposed + "insecure: true\n"), "no error");
  EXPECT_EQ(ErrorOf(exposed + "tls: {certificate: a.crt, key: a.key}\n"),
            "no error");
  // TLS for clients does not cover the other nodes, and theirs needs a ca.
  const std::string peers =
      Replace(kGood, "peer_listen: 127.0.0.1", "peer_listen: 10.0.0.1") +
      "tls: {certificate: a.crt, key: a.key}\n";
  EXPECT_THAT(ErrorOf(peers), HasSubstr("set `peer_tls`"));
  EXPECT_THAT(ErrorOf(peers + "peer_tls: {certificate: a.crt, key: a.key}\n"),
              HasSubstr("key 'peer_tls.ca' is missing"));
}

TEST(ConfigTest, AnExposedKinesisEndpointNeedsTlsAndAccessKeys) {
  const auto with = [](const std::string& kinesis) {
    return std::string(kGood) + "kinesis: {" + kinesis + "}\n";
  };
  EXPECT_EQ(ErrorOf(with("listen: '127.0.0.1:4567'")), "no error");
  const std::string tls = "tls: {certificate: a.crt, key: a.key}";
  const std::string open = "listen: '0.0.0.0:4567'";
  EXPECT_THAT(ErrorOf(with(open)), HasSubstr("without TLS"));
  EXPECT_THAT(ErrorOf(with(open + ", access_keys: keys.txt")),
              HasSubstr("without TLS"));
  EXPECT_THAT(ErrorOf(with(open + ", " + tls)),
              HasSubstr("without authentication"));
  EXPECT_EQ(ErrorOf(with(open + ", " + tls + ", access_keys: keys.txt")),
            "no error");
  EXPECT_EQ(ErrorOf(with(open) + "insecure: true\n"), "no error");
  EXPECT_THAT(ErrorOf(with(open + ", keys: x")), HasSubstr("kinesis.keys"));

  const auto config = ParseNodeConfig(
      with("listen: '[::1]:4567', access_keys: keys.txt"), "a.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->kinesis->listen, "[::1]:4567");
  EXPECT_EQ(config->kinesis->access_keys, "keys.txt");
  EXPECT_FALSE(config->kinesis->tls.has_value());
}

TEST(AddressTest, LoopbackIsWhatOnlyThisMachineReaches) {
  for (const char* text : {"127.0.0.1:1", "localhost:1", "[::1]:1"}) {
    const auto address = Address::Parse(text);
    ASSERT_TRUE(address.ok()) << text;
    EXPECT_TRUE(address->IsLoopback()) << text;
  }
  for (const char* text :
       {"0.0.0.0:1", "[::]:1", "node-a:7420", "127.example.com:1"}) {
    EXPECT_FALSE(Address::Parse(text)->IsLoopback()) << text;
  }
  for (const char* text : {"", "host", ":1", "host:", "host:x", "::1:80",
                           "host:65536", "host:-1"}) {
    EXPECT_FALSE(Address::Parse(text).ok()) << text;
  }
}

}  // namespace
}  // namespace trireme
