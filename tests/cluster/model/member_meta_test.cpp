#include "actors/base/config_value.hpp"
#include "cluster/model/member.hpp"
#include "cluster/model/member_meta.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::cluster;

TEST_CASE("member_meta: text reads back, and defaults need none") {
  const auto samples = std::vector<std::pair<member_meta, std::string>>{
    {{.zone = "", .resp_cluster_port = 0}, "resp_cluster=0"},
    {{.zone = "", .resp_cluster_port = 64'501}, "resp_cluster=64501"},
    {{.zone = "", .resp_ports = {{"", ":6400"}, {"shop", "[::1]:6380"}}},
     "resp:=:6400 resp:shop=[::1]:6380"},
    {{}, ""},
    {{true, "", all_node_roles()}, "inject"},
    {{false, "rack-7", all_node_roles()}, "zone=rack-7"},
    {{true, "b", {node_role::data, node_role::access}},
     "inject zone=b roles=data,access"}};
  for (const auto& [meta, text] : samples) {
    CHECK(encode(meta) == text);
    CHECK(decode_member_meta(text) == meta);
  }
}

TEST_CASE("member_meta: words and roles of later versions are ignored") {
  const auto found = decode_member_meta("colour=red zone=a  roles=data,painter x");
  CHECK(found == member_meta{false, "a", {node_role::data}});
  CHECK_FALSE(found.has(node_role::access));
}

TEST_CASE("member_meta: the longest zone fits into a member") {
  const auto longest = member_meta{true, std::string(64, 'z'), {node_role::management}};
  CHECK(encode(longest).size() <= meta_bytes_max);
}
