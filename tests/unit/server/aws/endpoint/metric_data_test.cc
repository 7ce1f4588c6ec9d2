#include "server/aws/endpoint/metric_data.h"

#include <string>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(MetricDataTest, FormsAndMessagesSayTheSame) {
  const nlohmann::json message = nlohmann::json::parse(R"({
      "Namespace": "my app", "MetricData": [
        {"MetricName": "a", "Unit": "Count", "Value": 2.5,
         "Dimensions": [{"Name": "Operation", "Value": "x"}]},
        {"MetricName": "b", "StatisticValues":
           {"SampleCount": 4, "Sum": 10, "Minimum": 1, "Maximum": 5}},
        {"MetricName": "c", "Values": [1, 2], "Counts": [3, 1]}]})");
  const std::string form =
      "Action=PutMetricData&Namespace=my+app"
      "&MetricData.member.1.MetricName=a&MetricData.member.1.Unit=Count"
      "&MetricData.member.1.Value=2.5"
      "&MetricData.member.1.Dimensions.member.1.Name=Operation"
      "&MetricData.member.1.Dimensions.member.1.Value=x"
      "&MetricData.member.2.MetricName=b"
      "&MetricData.member.2.StatisticValues.SampleCount=4"
      "&MetricData.member.2.StatisticValues.Sum=10"
      "&MetricData.member.3.MetricName=c"
      "&MetricData.member.3.Values.member.1=1"
      "&MetricData.member.3.Values.member.2=2"
      "&MetricData.member.3.Counts.member.1=3";
  for (const nlohmann::json& from : {message, MessageOfForm(form)}) {
    const std::vector<ClientDatum> data = MetricDataOf(from);
    ASSERT_EQ(data.size(), 3u) << from;
    EXPECT_EQ(data[0].space, "my app");
    EXPECT_EQ(data[0].unit, "Count");
    EXPECT_EQ(data[0].dimensions, (MetricLabels{{"Operation", "x"}}));
    EXPECT_EQ(data[0].sum, 2.5);
    EXPECT_EQ(data[0].samples, 1);
    EXPECT_EQ(data[1].sum, 10);
    EXPECT_EQ(data[1].samples, 4);
    EXPECT_EQ(data[2].sum, 5);
    EXPECT_EQ(data[2].samples, 4);
  }
}

TEST(MetricDataTest, WhatIsMalformedIsLeftOut) {
  for (const char* const text :
       {"null", "{}", R"({"MetricData": 7})", R"({"MetricData": [7, {}]})",
        R"({"MetricData": [{"MetricName": 7}]})"}) {
    EXPECT_TRUE(MetricDataOf(nlohmann::json::parse(text)).empty()) << text;
  }
  const auto data = MetricDataOf(nlohmann::json::parse(
      R"({"MetricData": [{"MetricName": "a", "Value": "much",
          "Dimensions": "x"}]})"));
  ASSERT_EQ(data.size(), 1u);
  EXPECT_EQ(data[0].sum, 0);
  MessageOfForm("a.member.0=x&a.member.1.b=x&a=y&.=&a.member.99999999999=x");
  EXPECT_LE(MessageOfForm("a.member.1000000=x").dump().size(), 20u);
}

}  // namespace
}  // namespace trireme
