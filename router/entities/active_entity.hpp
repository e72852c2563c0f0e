/// An entity in the memory of its service: its activation, its object, and its calls under way.
#pragma once

#include "router/calls/service.hpp"
#include "router/entities/activation.hpp"
#include "storage/model/key_slot.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace google::protobuf {
class Message;
} // namespace google::protobuf

namespace troupe::router {

/// What the code of an entity keeps between its calls. It ends when the state is replaced.
class entity_cache {
public:
  virtual ~entity_cache() = default;
};

struct entity_request {
  std::size_t method = 0; ///< Its index.
  std::shared_ptr<const google::protobuf::Message> content;
  /// For code in this process: runs a function as a part of the call.
  std::function<void(const std::function<void()>&)> on_behalf{};
  /// For code elsewhere: the call without its content.
  std::shared_ptr<const invocation> origin{};
};

struct active_entity : activation {
  struct asker {
    responder respond;
    content_form form{};
  };

  struct asked_call {
    entity_request request;
    std::string hash; ///< Of the request, if a client has chosen the key of the call.
    asker first;
    std::vector<asker> others{}; ///< They have repeated the call while it was under way.
  };

  active_entity(entity_name which, const entity_surroundings& around)
      : activation{std::move(which), around}, in{storage::key_slot(name().key)} {}

  slot in;
  std::map<call_id, asked_call> asked;
  std::unique_ptr<entity_cache> object; ///< Null until a method runs.
};

} // namespace troupe::router
