#include "actors/parts/document.hpp"

#include "actors/engine/in_worker.hpp"
#include "actors/parts/part.hpp"

namespace troupe::parts {

document_check checked_by(std::function<error(const std::string&)> check) {
  return [check = std::move(check)](
           const rpc_context& in, const std::string& text,
           const std::function<void(const error&)>& done) {
    actors::in_worker<bool>(
      in.self, in.node->context, actors::kind_of_check(in.is_viewer),
      [check, text] {
        const auto why = check(text);
        return why ? expected<bool>{why} : expected<bool>{true};
      },
      [done](const expected<bool>& x) { done(x ? error{} : x.error()); });
  };
}

} // namespace troupe::parts
