#include "monitor/inventory/setting_rules.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

std::string shown_value(const char* name, const char* value) {
  return without_secrets({name, value}).value;
}

using value_list = std::vector<setting_value>;

} // namespace

TEST_CASE("setting_rules: secrets are hidden, and the paths of their files are not") {
  CHECK(shown_value("alerts.webhook", "https://chat.example/T0/B0/abc") == "(hidden)");
  CHECK(shown_value("alerts.webhook", "").empty());
  CHECK(shown_value("app.shop.colour", "red") == "(hidden)");
  CHECK(shown_value("backup.s3_secret", "abc") == "(hidden)");
  CHECK(shown_value("sql.password_file", "/etc/p") == "/etc/p");
  CHECK(shown_value("tokens.clock_skew", "30 s") == "30 s");
  CHECK(shown_value("backup.to", "s3://id:a/b@c@bucket/x") == "s3://(hidden)@bucket/x");
  CHECK(shown_value("log.file", "a\xFC\x1b") == "a??");
}

TEST_CASE("setting_rules: each URL of a text loses its login") {
  CHECK(
    without_logins("http://a/ by ann@desk,https://u:p@b,ftp://v@c")
    == "http://a/ by ann@desk,https://(hidden)@b,ftp://(hidden)@c");
}

TEST_CASE("setting_rules: a value that some nodes lack differs, unless it is per node") {
  const auto all = settings_by_node{
    {"n1", {{"storage.ack", "async"}, {"link.listen", "a:1"}, {"log.level", "info"}}},
    {"n2", {{"storage.ack", "quorum"}, {"link.listen", "b:1"}, {"log.level", "info"}}},
    {"n10", {{"storage.ack", "quorum"}, {"link.listen", "c:1"}}}};
  const auto rows = compare_settings("n1", all);
  REQUIRE(rows.size() == 3);
  CHECK(rows[0].differs());
  CHECK(rows[0].values == value_list{{"quorum", {"n2", "n10"}}, {"async", {"n1"}}});
  CHECK(rows[1].values.size() == 3);
  CHECK_FALSE(rows[1].differs());
  CHECK(rows[2].values.empty()); // The version of n10 does not have it.
}

TEST_CASE("setting_rules: hidden values are compared") {
  const auto hook = [](const char* url) {
    return without_secrets({"alerts.webhook", url});
  };
  const auto all = settings_by_node{
    {"n1", {hook("http://a/")}},
    {"n2", {hook("http://a/"), without_secrets({"app.shop.key", "k"})}},
    {"n3", {hook("http://b/")}}};
  const auto rows = compare_settings("n1", all);
  REQUIRE(rows.size() == 2);
  CHECK(rows[0].values == value_list{{"(hidden)", {"n1", "n2"}}, {"(hidden)", {"n3"}}});
  CHECK(rows[1].own.name == "app.shop.key");
  CHECK(rows[1].values == value_list{{"", {"n1", "n3"}}, {"(hidden)", {"n2"}}});
}

} // namespace troupe::monitor
