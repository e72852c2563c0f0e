/// A document is a versioned configuration text for all nodes, such as the rules for service calls.
/// It is stored in the catalog, the cluster's metadata shard. The part (module) that uses a
/// document declares it in `part::documents`. The part `documents` stores the versions, records
/// their authors in the journal (audit log), and delivers them.
#pragma once

#include "actors/parts/locator.hpp"
#include "actors/parts/rpc.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/send.hpp>

namespace troupe::parts {

/// A version of a document, on its way to the part that uses it.
struct document_text {
  std::string name;
  std::string text; ///< As it is stored: its first line may be a comment with the author.
  std::uint64_t version = 0;

  /// The receiver calls this without an error once it uses the version, or with the reason why it
  /// cannot, which is logged. Until then the previous version counts as in use. Thread-safe.
  std::function<void(const error&)> done;
};

/// Validates `text`: calls `done` with the reason why this node could not use it, or with no error.
/// Runs in the admin actor, which serves the node's management rpcs.
using document_check = std::function<void(
  const rpc_context&, const std::string& text,
  const std::function<void(const error&)>& done)>;

/// Receives the versions of a document, oldest first. Must not block.
using document_apply = std::function<void(document_text)>;

/// Calls `done` with warnings about a text that has passed its check. Runs in the admin actor.
using document_warnings = std::function<void(
  const rpc_context&, const std::string& text,
  const std::function<void(std::vector<std::string>)>& done)>;

/// Converts between the text that people write and a different stored form. A rollback restores the
/// stored form unchanged, so an old version keeps its original meaning.
struct document_form {
  expected<std::string> (*to_store)(const std::string& text) = nullptr;
  std::string (*as_written)(const std::string& stored) = nullptr;
  /// Replaces `document::check` in a rollback.
  error (*check_stored)(const std::string& stored) = nullptr;
};

/// Declares one document: its name, and how it is validated and applied.
struct document {
  std::string_view name;         ///< The key of its entry in the catalog.
  std::string_view journal_kind; ///< The category of the journal entries for changes.

  /// Validates a new text. Empty: people cannot set the text, because its part writes it.
  document_check check{};

  /// Returns the receiver of new versions, or an empty function if this node needs none. Called
  /// when the part's actors have started. Null: no node needs one, or the part itself reads the
  /// text from the registry (metadata that is copied to all nodes).
  document_apply (*apply)(const locator&) = nullptr;

  /// Whether the history of the document says which version this node uses.
  bool shows_use = false;

  document_warnings warnings{};        ///< Empty: there are none.
  const document_form* form = nullptr; ///< Null: it is stored as it is written.

  /// Redacts a text for read-only users and the journal. Null: the document has no secrets.
  std::string (*without_secrets)(const std::string& text) = nullptr;
};

/// The documents of all parts of a node. Published in `locator`, the node's service locator.
struct document_list {
  std::vector<document> all;
};

/// Wraps `check` so that it runs on a worker thread.
[[nodiscard]] document_check checked_by(std::function<error(const std::string&)> check);

/// Makes the check from a function that takes a text and returns an `expected`.
template <class Parse>
[[nodiscard]] document_check parsed_by(Parse parse_text) {
  return checked_by([parse_text](const std::string& text) {
    const auto parsed = parse_text(text);
    return parsed ? error{} : parsed.error();
  });
}

/// For `document::apply`: sends each version to the actor of this type, if there is one.
template <class Actor>
[[nodiscard]] document_apply sent_to(const locator& on) {
  const auto actor = on.get<Actor>();
  if (!actor)
    return {};
  return [actor](document_text x) { caf::anon_send(actor, std::move(x)); };
}

} // namespace troupe::parts

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::parts::document_text)
