/// The codecs that turn messages into bytes for other processes, and back.
///
/// Messages within a process are never serialised. A type that is sent to another process needs a
/// codec: a name, two functions, and the lane that its messages take. Sending a type without a
/// codec fails at once with ec::not_remotable. `codec_wire.hpp` registers codecs for Protobuf.
///
/// One `message_codecs` serves a whole process. It is filled before the first link starts
/// and read-only afterwards, so any thread may use it.
///
/// A message that is sent to another process holds exactly one value. Errors and empty
/// answers need no registration.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/base/error.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <typeindex>
#include <typeinfo>
#include <unordered_map>
#include <vector>

#include <caf/make_message.hpp>
#include <caf/message.hpp>

namespace troupe::actors {

/// A link between two processes has two connections, its lanes. Order holds only within a lane.
enum class lane : std::uint8_t {
  control, ///< Small and urgent: membership, registry, elections, heartbeats, credit.
  bulk,    ///< All other messages: calls, log shipping, data.
};

inline constexpr auto all_lanes = {lane::control, lane::bulk};

[[nodiscard]] std::string_view to_string(lane x);

struct encoded_message {
  std::string type; ///< Name of the codec.
  std::string payload;
  actors::lane lane = lane::bulk;
};

class message_codecs {
public:
  message_codecs();
  message_codecs(message_codecs&&) = default; // A copy's `by_type_` would dangle.

  /// Registers the codec of `T`. `name` identifies it on the wire and must never change. `to_bytes`
  /// takes a `const T&` and returns a string. `from_bytes` takes a `std::string_view`, which may
  /// come from an untrusted peer, and returns `expected<T>`.
  /// @pre neither `T` nor `name` was added before.
  template <class T, class Encode, class Decode>
  void add(const std::string& name, lane lane, Encode to_bytes, Decode from_bytes) {
    add_entry(
      typeid(T), name,
      {lane,
       [to_bytes](const caf::message& x) -> std::string {
         return to_bytes(x.get_as<T>(0));
       },
       [from_bytes](std::string_view bytes) -> expected<caf::message> {
         auto result = from_bytes(bytes);
         if (!result)
           return std::move(result.error());
         return caf::make_message(std::move(*result));
       }});
  }

  /// Registers a reply to the sender of a note (a message that expects no answer) of type
  /// `T` that was certainly not sent, because the link's queue was full or the peer was
  /// unreachable. `tell` takes (`const T&`, `const error&`) and returns the reply, of a
  /// type that the sender handles. Without it such a note is dropped silently, which
  /// suits senders that retransmit until they get an acknowledgement.
  /// @pre `T` was added.
  template <class T, class Tell>
  void tell_undelivered(Tell tell) {
    entry_of(typeid(T)).undelivered
      = [tell](const caf::message& x, const error& why) -> caf::message {
      return caf::make_message(tell(x.get_as<T>(0), why));
    };
  }

  /// Lets clients send messages of type `T`, and not only nodes. `sign` takes (`T&`,
  /// `const peer_proof&`) and writes the authenticated sender into the message; it is no signature.
  /// @pre `T` was added.
  template <class T, class Sign>
  void accept_from_clients(Sign sign) {
    entry_of(typeid(T)).sign = [sign](caf::message& x, const peer_proof& who) {
      sign(x.get_mutable_as<T>(0), who);
    };
  }

  /// Makes a malformed message of type `T` close the link. By default it is only dropped, and the
  /// sender of a note would wait in vain.
  /// @pre `T` was added.
  template <class T>
  void end_link_if_malformed() {
    entry_of(typeid(T)).ends_link = true;
  }

  /// Whether `end_link_if_malformed` was called for this type.
  [[nodiscard]] bool ends_link(const std::string& type) const;

  /// Records `who` as the sender of the decoded `x`. False if only nodes may send this type.
  [[nodiscard]] bool
  sign(const std::string& type, caf::message& x, const peer_proof& who) const;

  /// Serialises `x`. Fails with ec::not_remotable unless it holds one value of a registered type.
  [[nodiscard]] expected<encoded_message> encode(const caf::message& x) const;

  /// Parses `payload` with the codec named `type`. Fails with ec::not_remotable for an unknown
  /// `type` and with ec::malformed for bytes that the codec rejects.
  [[nodiscard]] expected<caf::message>
  decode(const std::string& type, std::string_view payload) const;

  /// The reply that `tell_undelivered` registered for this encoded note, or none.
  [[nodiscard]] std::optional<caf::message>
  undelivered(const std::string& type, std::string_view payload, const error& why) const;

  /// The names of all codecs, in no particular order.
  [[nodiscard]] std::vector<std::string> names() const;

private:
  struct codec {
    actors::lane lane;
    std::function<std::string(const caf::message&)> encode;
    std::function<expected<caf::message>(std::string_view)> decode;
    std::function<caf::message(const caf::message&, const error&)> undelivered = {};
    std::function<void(caf::message&, const peer_proof&)> sign = {}; // Null: nodes only.
    bool ends_link = false;
  };

  using named_codec = std::unordered_map<std::string, codec>::const_pointer;

  void add_entry(const std::type_info& type, const std::string& name, codec entry);
  codec& entry_of(std::type_index type);
  [[nodiscard]] named_codec find(const std::type_info& type) const;

  std::unordered_map<std::string, codec> by_name_;
  std::map<std::type_index, named_codec> by_type_;
  // Saves the comparison of names. A shared library may have its own copy of a `type_info`.
  std::unordered_map<const std::type_info*, named_codec> by_address_;
};

} // namespace troupe::actors
