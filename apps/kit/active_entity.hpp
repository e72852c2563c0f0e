/// An entity in the memory of its service: its activation, its object, and its calls under way.
#pragma once

#include "apps/kit/entity_object.hpp"
#include "router/calls/service.hpp"
#include "router/entities/activation.hpp"
#include "storage/model/key_slot.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe::apps {

struct active_entity : router::activation {
  struct asker {
    router::responder respond;
    router::content_form form{};
  };

  struct asked_call {
    const detail::method* what = nullptr;
    std::shared_ptr<const detail::Message> request;
    std::function<void(const std::function<void()>&)> on_behalf;
    std::string hash; ///< Of the request, if a client has chosen the key of the call.
    asker first;
    std::vector<asker> others{}; ///< They have repeated the call while it was under way.
  };

  active_entity(router::entity_name which, const router::entity_surroundings& around)
      : activation{std::move(which), around}, in{router::key_slot(name().key)} {}

  slot in;
  std::map<router::call_id, asked_call> asked;
  std::unique_ptr<entity_object> object; ///< Null until a method runs.
};

} // namespace troupe::apps
