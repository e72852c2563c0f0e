#include "router/front/proxy/login_connections_io.hpp"

namespace troupe::router::front {

login_connections::~login_connections() {
  for (const auto& x : all_)
    if (const auto open = x.lock())
      open->close();
}

std::shared_ptr<front_connection>
login_connections::find(http_client& client, const front_servers& group) {
  if (const auto* place = client.attachment(); place != nullptr && *place)
    for (const auto& x : dynamic_cast<login_connections&>(**place).all_)
      if (auto own = x.lock(); own && own->is_open_to(group))
        return own;
  return nullptr;
}

bool login_connections::keep(
  http_client& client, const std::shared_ptr<front_connection>& x) {
  auto* place = client.attachment();
  if (place == nullptr)
    return false;
  if (const auto former = find(client, x->group())) {
    if (former == x)
      return true;
    former->close();
  }
  if (!*place)
    *place = std::make_unique<login_connections>();
  auto& all = dynamic_cast<login_connections&>(**place).all_;
  std::erase_if(all, [](const auto& y) { return y.expired(); });
  all.emplace_back(x);
  return true;
}

} // namespace troupe::router::front
