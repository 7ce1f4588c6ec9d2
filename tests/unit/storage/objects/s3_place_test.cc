// These tests only parse settings. They open no store and send no request.
#include "storage/objects/s3_place.h"

#include "tests/unit/storage/objects/scripted_s3.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class S3PlaceTest : public AwsSettingsFixture {
 protected:
  using Kind = S3CredentialSource::Kind;

  std::string Url(const std::string& place = "s3://b") {
    return Parse(place).value().Url();
  }
  S3CredentialSource Source() { return Parse().value().credentials; }
  std::string Error(const std::string& place = "s3://b") {
    const absl::Status status = Parse(place).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    return std::string(status.message());
  }
};

TEST_F(S3PlaceTest, KnowsTheEndpointsOfAmazon) {
  SetKey();
  const auto is_amazon = [this](const char* endpoint) {
    variables_["AWS_ENDPOINT_URL_S3"] = endpoint;
    return Parse().value().IsAmazon();
  };
  EXPECT_TRUE(is_amazon(""));
  EXPECT_TRUE(is_amazon("https://s3-fips.us-east-1.amazonaws.com:443/"));
  EXPECT_TRUE(
      is_amazon("https://bucket.vpce-1.s3.us-east-1.vpce.amazonaws.com"));
  EXPECT_FALSE(is_amazon("https://s3.amazonaws.com.example"));
  EXPECT_FALSE(is_amazon("https://s3-minio-1.us-east-1.elb.amazonaws.com"));
  EXPECT_FALSE(is_amazon("http://127.0.0.1:9000"));
}

TEST_F(S3PlaceTest, IsOfAwsUnlessAnEndpointIsNamed) {
  SetKey();
  const S3Place place = Parse("s3://backups/of/trireme/").value();
  EXPECT_EQ(place.name, "s3://backups/of/trireme");
  EXPECT_EQ(place.Url(), "https://backups.s3.us-east-1.amazonaws.com");
  EXPECT_EQ(place.prefix, "of/trireme/");
  EXPECT_EQ(Parse("s3://b").value().prefix, "");

  variables_["AWS_DEFAULT_REGION"] = "eu-west-1";
  EXPECT_EQ(Url("s3://with.dots"),
            "https://s3.eu-west-1.amazonaws.com/with.dots");
  variables_["AWS_REGION"] = "cn-north-1";
  EXPECT_EQ(Url(), "https://b.s3.cn-north-1.amazonaws.com.cn");
}

TEST_F(S3PlaceTest, TheMostSpecificEndpointWins) {
  SetKey();
  const std::string profile = "[default]\nendpoint_url = http://profile.test\n";
  WriteFile(".aws/config", profile);
  EXPECT_EQ(Url(), "http://profile.test/b");
  WriteFile(".aws/config", profile +
                               "services = ours\n[services ours]\n"
                               "kinesis =\n  endpoint_url = http://other.test\n"
                               "s3 =\n  endpoint_url = http://services.test\n");
  EXPECT_EQ(Url(), "http://services.test/b");
  variables_["AWS_ENDPOINT_URL"] = "https://all.test/";
  EXPECT_EQ(Url(), "https://all.test/b");
  variables_["AWS_ENDPOINT_URL_S3"] = "http://s3.test:9000";
  EXPECT_EQ(Url(), "http://s3.test:9000/b");
  variables_["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = "true";
  EXPECT_EQ(Url(), "https://b.s3.us-east-1.amazonaws.com");
}

TEST_F(S3PlaceTest, TheProfileChoosesTheAddressingStyle) {
  SetKey();
  WriteFile(".aws/config", "[default]\ns3 =\n addressing_style = path\n");
  EXPECT_EQ(Url(), "https://s3.us-east-1.amazonaws.com/b");
  WriteFile(".aws/config", "[default]\ns3 =\n addressing_style = virtual\n");
  variables_["AWS_ENDPOINT_URL"] = "https://all.test";
  EXPECT_EQ(Url(), "https://b.all.test");
}

TEST_F(S3PlaceTest, AMissingProfileDoesNotFallBackToAws) {
  SetKey();
  variables_["AWS_PROFILE"] = "typo";
  EXPECT_THAT(Error(), HasSubstr("AWS_PROFILE is 'typo'"));
  WriteFile(".aws/config", "[profile typo]\nservices = gone\n");
  EXPECT_THAT(Error(), HasSubstr("[services gone]"));
}

TEST_F(S3PlaceTest, EitherVariableSelectsTheProfile) {
  SetKey();
  variables_["AWS_DEFAULT_PROFILE"] = "old";
  EXPECT_THAT(Error(), HasSubstr("AWS_DEFAULT_PROFILE is 'old'"));
  WriteFile(".aws/config",
            "[profile old]\nendpoint_url = https://old.test\n"
            "[profile new]\nendpoint_url = https://new.test\n");
  EXPECT_EQ(Url(), "https://old.test/b");
  variables_["AWS_PROFILE"] = "new";
  EXPECT_EQ(Url(), "https://new.test/b");
}

TEST_F(S3PlaceTest, KeysDoNotTakeThePlaceOfTheProfilesRole) {
  WriteFile(".aws/credentials",
            "[default]\naws_access_key_id = a\naws_secret_access_key = b\n");
  WriteFile(".aws/config",
            "[default]\nrole_arn = role\nsource_profile = default\n");
  EXPECT_THAT(Error(),
              HasSubstr("role_arn of the profile 'default' is not supported"));
  WriteFile(".aws/config",
            "[default]\nrole_arn = role\nweb_identity_token_file = /token\n");
  EXPECT_EQ(Source().kind, Kind::kWebIdentity);
}

TEST_F(S3PlaceTest, SourcesOfCredentialsHaveAnOrder) {
  variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/key";
  EXPECT_EQ(Source().kind, Kind::kContainer);
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/token";
  variables_["AWS_ROLE_ARN"] = "role";
  variables_["AWS_REGION"] = "eu-west-1";
  EXPECT_EQ(Source().url, "https://sts.eu-west-1.amazonaws.com/");
  WriteFile(".aws/config",
            "[default]\ncredential_process = \"/a b\" 'c \"' d\\ e $f\n");
  EXPECT_THAT(Source().command, ElementsAre("/a b", "c \"", "d e", "$f"));
  WriteFile(".aws/credentials",
            "[default]\naws_access_key_id = a\naws_secret_access_key = b\n");
  EXPECT_EQ(Source().kind, Kind::kProfile);
  SetKey();
  EXPECT_EQ(Source().key.id, "id");
  variables_["TRIREME_S3_ACCESS_KEY_ID"] = "own";
  variables_["TRIREME_S3_SECRET_ACCESS_KEY"] = "s";
  EXPECT_EQ(Source().key.id, "own");
}

TEST_F(S3PlaceTest, AnIncompleteSourceIsNotSkipped) {
  variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/key";
  variables_["AWS_ROLE_ARN"] = "role";
  EXPECT_THAT(Error(), HasSubstr("AWS_WEB_IDENTITY_TOKEN_FILE is missing"));
  WriteFile(".aws/config", "[default]\nsso_session = work\n");
  EXPECT_THAT(Error(),
              HasSubstr("sso_session of the profile 'default' is not"));
  WriteFile(".aws/config", "[default]\ncredential_process = 'a\n");
  EXPECT_THAT(Error(), HasSubstr("a quote is not closed"));
  SetKey();
  variables_["TRIREME_S3_ACCESS_KEY_ID"] = "own";
  EXPECT_THAT(Error(), HasSubstr("TRIREME_S3_SECRET_ACCESS_KEY is missing"));
}

TEST_F(S3PlaceTest, ARemoteContainerEndpointNeedsTls) {
  std::string& uri = variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"];
  uri = "http://127.0.0.1.test/key";
  EXPECT_THAT(Error(), HasSubstr("it must use https://"));
  uri = "http://127.0.0.1@remote.test/key";
  EXPECT_THAT(Error(), HasSubstr("is not a valid"));
  uri = "https://remote.test/key";
  EXPECT_EQ(Source().url, uri);
  variables_["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = ".test/key";
  EXPECT_THAT(Error(), HasSubstr("must begin with a slash"));
}

TEST_F(S3PlaceTest, SaysWhatIsWrong) {
  EXPECT_THAT(Error(), HasSubstr("no credentials are configured"));
  SetKey();
  for (const char* place :
       {"s3://", "s3:///prefix", "s3://b?x/", "S3://a b", "s3:/b/x"}) {
    EXPECT_THAT(Error(place), HasSubstr("s3://BUCKET/PREFIX")) << place;
  }
  variables_["AWS_ENDPOINT_URL_S3"] = "localhost:9000";
  EXPECT_THAT(Error(), HasSubstr("AWS_ENDPOINT_URL_S3 is 'localhost:9000'"));
  variables_["AWS_ENDPOINT_URL_S3"] = "http://me:password@s3.test";
  EXPECT_THAT(Error(), Not(HasSubstr("password")));
  variables_["AWS_REGION"] = "a:b";
  EXPECT_THAT(Error(), HasSubstr("AWS_REGION is 'a:b'"));
}

}  // namespace
}  // namespace trireme
