#include "client/cli/bench/sample_records.h"

#include <algorithm>
#include <array>
#include <random>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace trireme::cli {
namespace {

constexpr size_t kSampleBytes = 16 << 20;
constexpr size_t kSampleCountMin = 4;

constexpr std::array kEventTypes = {"page_view",   "search",   "add_to_cart",
                                    "remove_item", "checkout", "payment",
                                    "refund",      "sign_in"};
constexpr std::array kCountries = {"US", "DE", "GB", "IN", "BR", "JP", "FR"};
constexpr std::array kBrowsers = {
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64) Chrome/",
    "Mozilla/5.0 (iPhone; CPU iPhone OS 17_4 like Mac OS X) Safari/",
    "Mozilla/5.0 (Linux; Android 14) Mobile Chrome/",
    "Mozilla/5.0 (X11; Linux x86_64) Gecko Firefox/"};
constexpr std::array kWords = {
    "blue",   "steel",  "cotton", "compact", "wireless", "organic", "travel",
    "garden", "office", "winter", "kettle",  "jacket",   "lamp",    "cable",
    "chair",  "bottle", "shoes",  "camera",  "notebook", "speaker"};

// Writes JSON objects of one size. It adds the members that fit, in a fixed
// order, and fills the rest with a text.
class EventWriter {
 public:
  explicit EventWriter(size_t bytes) : bytes_(bytes) {}

  std::string Next() {
    time_ms_ += Below(3);
    event_ = absl::StrCat("{\"time\":", time_ms_);
    Add(absl::StrFormat(R"(,"type":"%s")", Pick(kEventTypes)));
    Add(absl::StrFormat(R"(,"user_id":%d)", 100'000 + Skewed(900'000)));
    const uint64_t session = random_();
    Add(absl::StrFormat(R"(,"session_id":"%016x%08x")", session,
                        random_() >> 32));
    Add(absl::StrFormat(R"(,"country":"%s")", Pick(kCountries)));
    AddRequest();
    AddItems();
    AddNote();
    return event_ + "}";
  }

 private:
  // The standard fixes the engine's output, but not that of distributions.
  uint64_t Below(uint64_t limit) { return random_() % limit; }
  // Small values are more frequent.
  uint64_t Skewed(uint64_t limit) { return Below(Below(limit) + 1); }
  template <size_t kSize>
  const char* Pick(const std::array<const char*, kSize>& words) {
    return words[Skewed(kSize)];
  }

  // Before the closing brace.
  size_t free_bytes() const { return bytes_ - event_.size() - 1; }
  bool Add(absl::string_view text) {
    if (text.size() > free_bytes()) return false;
    absl::StrAppend(&event_, text);
    return true;
  }

  void AddRequest() {
    const uint64_t high = random_();
    const uint64_t low = random_();
    Add(absl::StrFormat(R"(,"event_id":"%08x-%04x-4%03x-%04x-%012x")",
                        high >> 32, high >> 16 & 0xffff, high & 0xfff,
                        low >> 48, low & 0xffff'ffff'ffff));
    const uint64_t trace = random_();
    Add(absl::StrFormat(R"(,"trace_id":"%016x%016x")", trace, random_()));
    const uint64_t host = random_();
    Add(absl::StrFormat(R"(,"client_ip":"10.%d.%d.%d")", host & 0xff,
                        host >> 8 & 0xff, host >> 16 & 0xff));
    const char* const browser = Pick(kBrowsers);
    Add(absl::StrFormat(R"(,"user_agent":"%s%d.0")", browser, 126 - Skewed(9)));
    const char* const section = Pick(kWords);
    Add(absl::StrFormat(R"(,"url":"https://shop.example.com/%s/p/%d")", section,
                        Skewed(50'000)));
    Add(absl::StrFormat(R"(,"response_ms":%d)", 3 + Skewed(900)));
  }

  std::string Item() {
    const uint64_t product = Skewed(50'000);
    const uint64_t offer = random_();
    return absl::StrFormat(
        R"({"offer_id":"%016x","sku":"SKU-%06d","name":"%s %s","quantity":%d,)"
        R"("unit_price":%d.%02d,"currency":"EUR","in_stock":%s})",
        offer, product, kWords[product % 10], kWords[10 + product / 10 % 10],
        1 + Skewed(4), product % 211, product % 100,
        product % 9 == 0 ? "false" : "true");
  }

  void AddItems() {
    if (!Add(absl::StrCat(R"(,"items":[)", Item(), "]"))) return;
    for (std::string item = Item(); item.size() < free_bytes(); item = Item()) {
      event_.back() = ',';
      absl::StrAppend(&event_, item, "]");
    }
  }

  void AddNote() {
    if (Add(R"(,"note":"")")) {
      std::string note;
      while (note.size() < free_bytes())
        absl::StrAppend(&note, Pick(kWords), " ");
      event_.insert(event_.size() - 1, note, 0, free_bytes());
    }
    event_.append(free_bytes(), ' ');
  }

  const size_t bytes_;
  std::mt19937_64 random_;
  uint64_t time_ms_ = 1'798'000'000'000;
  std::string event_;
};

}  // namespace

SampleRecords::SampleRecords(SampleKind kind, size_t record_bytes)
    : record_bytes_(record_bytes),
      count_(std::max(kSampleCountMin, kSampleBytes / record_bytes)) {
  const size_t total = count_ * record_bytes;
  all_.reserve(total + sizeof(uint64_t));
  if (kind == SampleKind::kJson) {
    EventWriter events(record_bytes);
    while (all_.size() < total) all_ += events.Next();
    return;
  }
  for (std::mt19937_64 random; all_.size() < total;) {
    for (uint64_t bits = random(), i = 0; i < sizeof(bits); ++i, bits >>= 8)
      all_.push_back(static_cast<char>(bits));
  }
  all_.resize(total);
}

}  // namespace trireme::cli
