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
  EXPECT_EQ(XmlText("<KeyCount>1</KeyCount><Key a=\"b\">k</Key>", "Key"), "k");
  EXPECT_THAT(XmlTexts("<k>0</k><p><k>1</k></p><p/><p><k>2</k></p>", "p", "k"),
              ::testing::ElementsAre("1", "", "2"));
}

TEST(XmlTextTest, DecodesEachReferenceOnce) {
  EXPECT_EQ(XmlText("<a>&amp;lt;&#228;&#x1F600;&#9;&what; &</a>", "a"),
            "&lt;ä😀\t&what; &");
}

TEST(XmlTextTest, KeepsALongText) {
  const std::string token(5000, 'x');
  EXPECT_EQ(XmlText("<a>" + token + "</a>", "a"), token);
}

}  // namespace
}  // namespace trireme
