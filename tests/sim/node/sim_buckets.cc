#include "tests/sim/node/sim_buckets.h"

#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "nlohmann/json.hpp"
#include "proto/common/check.h"
#include "proto/common/processes/function_pool.h"
#include "storage/base/monotonic_event.h"
#include "storage/objects/curl_connection.h"
#include "storage/objects/object_store.h"

namespace trireme::sim {
namespace {

std::string DataIn(const nlohmann::json& base64) {
  std::string data;
  CHECK(absl::Base64Unescape(base64.get<std::string>(), &data));
  return data;
}

}  // namespace

class SimBuckets::Writer : public ObjectWriter {
 public:
  Writer(SimBuckets* buckets, std::string bucket)
      : buckets_(buckets), bucket_(std::move(bucket)) {}

  absl::Status Write(absl::string_view bytes) override {
    absl::StrAppend(&bytes_, bytes);
    return absl::OkStatus();
  }
  absl::Status Finish() override {
    Random& random = buckets_->random_;
    MonotonicEvent().WaitFor(absl::Milliseconds(random.Between(1, 300)));
    const bool fails = random.Chance(buckets_->failure_chance_);
    // An upload that is reported as failed may have succeeded.
    if (!fails || random.Chance(0.5)) buckets_->contents_[bucket_] += bytes_;
    return fails ? absl::UnavailableError("injected failure of the bucket")
                 : absl::OkStatus();
  }

 private:
  SimBuckets* const buckets_;
  const std::string bucket_;
  std::string bytes_;
};

// Channels only create objects.
class SimBuckets::Bucket : public ObjectStore {
 public:
  Bucket(SimBuckets* buckets, std::string arn)
      : buckets_(buckets), arn_(std::move(arn)) {}

  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const std::string&) override {
    return std::make_unique<Writer>(buckets_, arn_);
  }
  absl::StatusOr<SmallObject> Get(const std::string&) override {
    return WriteOnly();
  }
  absl::Status Replace(const std::string&, const std::string&,
                       absl::string_view) override {
    return WriteOnly();
  }
  absl::Status Read(const std::string&, TakeBytes) override {
    return WriteOnly();
  }
  absl::StatusOr<std::string> ReadRange(const std::string&, uint64_t,
                                        size_t) override {
    return WriteOnly();
  }
  absl::StatusOr<uint64_t> SizeOf(const std::string&) override {
    return WriteOnly();
  }
  absl::Status Remove(const std::string&) override { return WriteOnly(); }
  absl::StatusOr<std::vector<std::string>> List(const std::string&) override {
    return WriteOnly();
  }
  std::string PathOf(const std::string& name) const override {
    return absl::StrCat(arn_, "/", name);
  }

 private:
  static absl::Status WriteOnly() {
    return absl::PermissionDeniedError("the bucket is write-only");
  }

  SimBuckets* const buckets_;
  const std::string arn_;
};

ChannelPlaces SimBuckets::Places() {
  return {.buckets = "simulated",
          .transformers = "",
          .open =
              [this](const std::string& arn) {
                return std::make_unique<Bucket>(this, arn);
              },
          .endpoints = {{std::string(kEndpoint)}},
          .invoke = [this](const std::string& event) { return Invoke(event); },
          .post = [this](const CurlRequest& request) { return Post(request); }};
}

Invocation SimBuckets::Invoke(const std::string& event) {
  MonotonicEvent().WaitFor(absl::Milliseconds(random_.Between(1, 500)));
  Invocation invocation;
  if (random_.Chance(0.2)) {
    invocation.outcome = Invocation::Outcome::kFunctionError;
    return invocation;
  }
  nlohmann::json response = nlohmann::json::parse(event);
  for (nlohmann::json& record : response["records"])
    record["result"] = random_.Chance(0.05) ? "ProcessingFailed" : "Ok";
  invocation.response = response.dump();
  return invocation;
}

absl::StatusOr<S3Answer> SimBuckets::Post(const CurlRequest& request) {
  const nlohmann::json body = nlohmann::json::parse(request.body);
  std::string records;
  for (const nlohmann::json& record : body["records"])
    records += DataIn(record["data"]);
  const auto known = requests_.emplace(body["requestId"], records).first;
  has_ambiguous_id_ = has_ambiguous_id_ || known->second != records;
  MonotonicEvent().WaitFor(absl::Milliseconds(random_.Between(1, 300)));
  const bool fails = random_.Chance(0.4);
  // The response may get lost.
  if (!fails || random_.Chance(0.3))
    contents_[request.url.substr(kEndpoint.size())] += records;
  if (fails) return absl::UnavailableError("injected failure of the endpoint");
  return S3Answer{200, {}, nlohmann::json{{"requestId", known->first}}.dump()};
}

std::vector<std::string> SimBuckets::LinesOf(
    const std::string& bucket_arn) const {
  const auto found = contents_.find(bucket_arn);
  if (found == contents_.end()) return {};
  std::vector<std::string> lines =
      absl::StrSplit(found->second, '\n', absl::SkipEmpty());
  for (std::string& line : lines) {
    if (!absl::StartsWith(line, R"({"attemptsMade")")) continue;
    line = std::string(absl::StripSuffix(
        DataIn(nlohmann::json::parse(line)["rawData"]), "\n"));
  }
  return lines;
}

}  // namespace trireme::sim
