#include "server/base/config/allowed_hosts.h"

#include <arpa/inet.h>

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/base/config/address.h"

namespace trireme {
namespace {

// In lower case, and without the port, brackets or a final dot.
std::string HostOfAuthority(absl::string_view authority) {
  const size_t last = authority.find_last_not_of("0123456789");
  if (last != absl::string_view::npos && authority[last] == ':')
    authority = authority.substr(0, last);
  if (absl::ConsumePrefix(&authority, "["))
    absl::ConsumeSuffix(&authority, "]");
  return absl::AsciiStrToLower(absl::StripSuffix(authority, "."));
}

bool IsIpLiteral(const std::string& host) {
  in6_addr ignored = {};
  return ::inet_pton(AF_INET, host.c_str(), &ignored) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &ignored) == 1;
}

bool IsLoopbackName(const std::string& host) {
  return Address{host}.IsLoopback() || absl::EndsWith(host, ".localhost");
}

// No web site can have such a name and choose the address that it leads to.
bool IsOutsidePublicDns(const std::string& host) {
  return !absl::StrContains(host, '.') || IsIpLiteral(host) ||
         absl::EndsWith(host, ".localhost") || host == "host.docker.internal" ||
         host == "host.containers.internal";
}

bool MatchesAnyHost(const std::vector<std::string>& patterns,
                    const std::string& host) {
  return absl::c_any_of(patterns, [&](absl::string_view pattern) {
    absl::ConsumeSuffix(&pattern, ".");
    return absl::ConsumePrefix(&pattern, "*")
               ? absl::EndsWithIgnoreCase(host, pattern)
               : absl::EqualsIgnoreCase(host, pattern);
  });
}

}  // namespace

bool IsHostPattern(absl::string_view text) {
  absl::ConsumePrefix(&text, "*.");
  return !text.empty() && text.front() != '.' &&
         absl::c_all_of(text, [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                  absl::StrContains("-_.", c);
         });
}

AllowedHosts::AllowedHosts(std::vector<std::string> listed,
                           std::vector<std::string> own)
    : listed_(std::move(listed)), own_(std::move(own)) {}

bool AllowedHosts::AllowsHost(absl::string_view authority) const {
  // For a target such as ipv4:A:7420,B:7420, gRPC sends the whole list, and
  // some of its versions escape it.
  std::string unescaped;
  if (absl::StrContains(authority, '%')) {
    unescaped = absl::StrReplaceAll(
        authority, {{"%3A", ":"}, {"%2C", ","}, {"%5B", "["}, {"%5D", "]"}});
    authority = unescaped;
  }
  const auto is_ip_literal = [](absl::string_view part) {
    return IsIpLiteral(HostOfAuthority(part));
  };
  if (absl::StrContains(authority, ','))
    return absl::c_all_of(absl::StrSplit(authority, ','), is_ip_literal);
  const std::string host = HostOfAuthority(authority);
  return IsOutsidePublicDns(host) || MatchesAnyHost(listed_, host) ||
         MatchesAnyHost(own_, host);
}

// An IP address is not enough here, because any site can serve a page from one.
bool AllowedHosts::AllowsOrigin(absl::string_view origin,
                                absl::string_view authority) const {
  if (absl::EqualsIgnoreCase(origin, "null")) return false;
  const size_t scheme = origin.find("://");
  // Browsers send no other form.
  if (scheme == absl::string_view::npos) return true;
  const absl::string_view page = origin.substr(scheme + 3);
  if (page.empty()) return false;
  const std::string host = HostOfAuthority(page);
  return absl::EqualsIgnoreCase(page, authority) || IsLoopbackName(host) ||
         MatchesAnyHost(listed_, host);
}

}  // namespace trireme
