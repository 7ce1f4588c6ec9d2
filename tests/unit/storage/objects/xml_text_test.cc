#include "storage/objects/xml_text.h"

#include "gmock/gmock.h"

namespace trireme {
namespace {

TEST(XmlTextTest, OnlyACompleteDocumentHasARoot) {
  EXPECT_EQ(XmlRoot(" <?xml?>\n<!-- <c> --><a b=\"c\"><d/></a>\n"), "a");
  for (const char* xml : {"", " ", "<?xml?>", "<a><b></b>", "<a></a", "a"}) {
    EXPECT_EQ(XmlRoot(xml), "") << xml;
  }
}

TEST(XmlTextTest, MatchesWholeNames) {
  EXPECT_EQ(XmlText("<r><KeyCount>1</KeyCount><Key a=\"b\">k</Key></r>", "Key"),
            "k");
  EXPECT_THAT(
      XmlTexts("<r><k>0</k><p><k>1</k></p><p/><p><k>2</k></p></r>", "p", "k"),
      ::testing::ElementsAre("1", "", "2"));
}

TEST(XmlTextTest, DecodesEachReferenceOnce) {
  EXPECT_EQ(XmlText("<a>&amp;lt;&#228;&#x1F600;&#9;&what; &</a>", "a"),
            "&lt;ä😀\t&what; &");
}

TEST(XmlTextTest, ReadsCdataAndSkipsComments) {
  EXPECT_EQ(
      XmlText("<r><!-- <k>0</k> --><k>a<![CDATA[<b>&amp;]]></k></r>", "k"),
      "a<b>&amp;");
}

TEST(XmlTextTest, KeepsTheSpacesOfAKey) {
  EXPECT_THAT(XmlTexts("<r><p><k> </k></p><p><k> a\r\n</k></p></r>", "p", "k"),
              ::testing::ElementsAre(" ", " a\r\n"));
}

TEST(XmlTextTest, BuildsNoTreeOfMillionsOfNodes) {
  std::string xml = "<r>";
  for (int i = 0; i < 1'000'000; ++i) xml += "<a/>";
  EXPECT_EQ(XmlRoot(xml + "</r>"), "");
}

TEST(XmlTextTest, KeepsALongText) {
  const std::string token(5000, 'x');
  EXPECT_EQ(XmlText("<a>" + token + "</a>", "a"), token);
}

}  // namespace
}  // namespace trireme
