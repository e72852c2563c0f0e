#include "apps/shell/interpreter.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/command.hpp"
#include "actors/parts/readable.hpp"
#include "actors/parts/shell_wire.hpp"
#include "actors/toml/reader.hpp"
#include "apps/inject/inject_commands.hpp"
#include "apps/shell/help.hpp"
#include "apps/shell/text_table.hpp"
#include "apps/shell/user_name.hpp"
#include "cluster/membership/admin.pb.h"

#include <algorithm>
#include <vector>

namespace troupe::apps::shell {

namespace {

using parts::v1::Effect;

/// Checked here, because a request can contain only UTF-8.
expected<std::string> file_argument(const std::string& path) {
  const auto text = actors::read_text("the file", path);
  if (!text)
    return text.error();
  return checked_text(
    *text, {.path = path, .code = ec::invalid_argument, .with_column = true});
}

/// Checks the arguments and flags for the same reason.
error check_encoding(const parts::v1::RunCommand& x) {
  auto words = std::vector<std::string_view>{x.arguments().begin(), x.arguments().end()};
  for (const auto& flag : x.flags())
    words.emplace_back(flag.second);
  for (const auto word : words)
    if (const auto other = find_other_encoding(word, "the command"))
      return fail(ec::invalid_argument, other->sentence);
  return {};
}

/// `front explain` and `front purge` have a URL where the other actions have a file.
bool names_file(const typed_command& x, std::size_t index) {
  const auto action = x.given.first_argument();
  return find_parameter(x.what, index)->kind() == actors::file_parameter
         && (index == 0 || (action != "explain" && action != "purge"));
}

/// The file that the user has named, or empty.
std::string file_name_in(const typed_command& x) {
  for (auto i = std::size_t{0}; i < x.given.arguments.size(); ++i)
    if (names_file(x, i))
      return x.given.arguments[i];
  return {};
}

/// A node gets only the content of a file, and so it names places in it as "line:4:14". Puts
/// `name` into each place that is at the start of `text` or follows one of `starts`.
std::string with_file_name(
  std::string text, const std::string& name,
  std::initializer_list<std::string_view> starts = {"\n"}) {
  constexpr auto placeholder = std::string_view{"line:"};
  if (name.empty())
    return text;
  for (auto at = text.find(placeholder); at != std::string::npos;
       at = text.find(placeholder, at + 1)) {
    const auto before = std::string_view{text}.substr(0, at);
    const auto follows = [before](std::string_view x) { return before.ends_with(x); };
    if (at == 0 || std::ranges::any_of(starts, follows)) {
      text.replace(at, placeholder.size() - 1, name);
      at += name.size();
    }
  }
  return text;
}

parts::shown with_file_name(parts::shown x, const std::string& name) {
  for (auto& row : x.text.rows)
    if (row.size() == 1)
      row[0].text = with_file_name(std::move(row[0].text), name);
  const auto quoted = parts::json_text(name);
  x.json = with_file_name(
    std::move(x.json), quoted.substr(1, quoted.size() - 2), {R"([")", R"(,")"});
  return x;
}

/// Whether the node was lost, so that another node may answer instead.
bool is_lost(const error& why) {
  const auto code = code_of(why);
  return code == ec::link_lost || code == ec::unreachable || code == ec::stopping
         || code == ec::stale_incarnation;
}

/// The node that a command ends, if it names one. Without a name, it is the connected one.
std::string named_node(const typed_command& x) {
  return x.what.ends_node() ? x.given.first_argument() : std::string{};
}

} // namespace

error place::reach() {
  if (auto failure = client_->connect(address_, deadline_))
    return failure;
  address_.clear();
  const auto now = client_->node();
  if (node_ && node_->id != now.id) {
    *notes_ << "note: " << parts::printable(node_->name.value())
            << " is gone; connected to " << parts::printable(now.name.value()) << "\n";
    commands_are_of_node_ = false; // The other node may run another version.
  }
  node_ = now;
  return {};
}

const command_list& place::commands() {
  if (commands_are_of_node_)
    return *commands_;
  if (!reach())
    if (auto reply = client_->ask(parts::v1::CommandsQuery{}, deadline_)) {
      commands_.emplace(
        std::vector<description>{reply->commands().begin(), reply->commands().end()});
      commands_are_of_node_ = true;
      return *commands_;
    }
  if (!commands_)
    commands_.emplace(commands_of_program());
  return *commands_;
}

interpreter::interpreter(
  place& where, output_form form, confirmation confirm, std::ostream& out,
  std::ostream& errors)
    : where_{&where}, form_{form}, confirm_{std::move(confirm)}, out_{&out}, errors_{
                                                                               &errors} {}

exit_status interpreter::run(std::string_view line) {
  const auto x = parse_line(where_->commands(), line);
  return x ? run(*x) : report(x.error(), exit_status::misuse);
}

exit_status interpreter::report(const error& why, exit_status status) {
  *errors_ << "error: " << parts::printable(render(why)) << std::endl;
  return status;
}

exit_status interpreter::run(const typed_command& x) {
  if (x.what.name() == "quit") {
    finished_ = true;
    return form_.as_json ? print({R"({"quit":true})", {}}) : exit_status::ok;
  }
  if (x.what.name() == "help")
    return print(help(where_->commands(), x.given));
  for (const auto& action : local_actions())
    if (x.what.name() == action.command && action.matches(x.given))
      return run_locally(action, x.given);
  if (!is_inject_command(x.what.name()))
    return run_on_node(x);
  if (const auto failure = check_inject(x.what.name(), x.given))
    return report(failure, exit_status::misuse);
  if (const auto failure = where_->reach())
    return report(failure, exit_status::unconnected);
  auto given = x.given;
  given.user = user_name();
  const auto result
    = run_inject(where_->client(), where_->deadline(), x.what.name(), given);
  return result ? print(*result) : report(result.error(), exit_status::failed);
}

exit_status
interpreter::run_locally(const local_action& action, const parts::invocation& x) {
  if (const auto failure = action.check(x))
    return report(failure, exit_status::misuse);
  if (const auto failure = where_->reach())
    return report(failure, exit_status::unconnected);
  const auto result = action.run(x, where_->client(), where_->deadline());
  return result ? print(*result) : report(result.error(), exit_status::failed);
}

exit_status interpreter::run_on_node(const typed_command& x) {
  const auto meant = where_->node();
  // A command with an effect is never sent twice, so first check that the node answers.
  if (x.what.effect() != Effect::NONE)
    static_cast<void>(
      where_->client().ask(cluster::v1::MembersQuery{}, where_->deadline()));
  if (const auto failure = where_->reach())
    return report(failure, exit_status::unconnected);
  const auto named = named_node(x);
  if (named.empty())
    if (const auto failure = check_meant(x, meant))
      return report(failure, exit_status::failed);
  const auto connected = where_->node()->name.value();
  const auto& subject = named.empty() ? connected : named;
  const auto& question = x.what.confirmation();
  if (
    !question.empty() && confirm_ && !x.given.has_flag("--yes")
    && !confirm_(subject + " " + question)) {
    *errors_ << "nothing was done" << std::endl;
    return exit_status::failed;
  }
  const auto reply = ask(x);
  if (!reply) {
    const auto& why = reply.error();
    const auto named_why = with_file_name(sentence_of(why), file_name_in(x));
    return report(
      named_why == sentence_of(why) ? why : fail(code_of(why), named_why),
      exit_status::failed);
  }
  if (!reply->misuse().empty())
    return report(fail(ec::invalid_argument, reply->misuse()), exit_status::misuse);
  if (x.what.ends_node() && subject == connected)
    where_->node_ended();
  return print(with_file_name(
    parts::shown{reply->json(), parts::table_from_wire(reply->table())},
    file_name_in(x)));
}

error interpreter::check_meant(
  const typed_command& x, const std::optional<cluster::peer_identity>& meant) const {
  const auto& now = where_->node();
  if (x.what.effect() != Effect::NODE || !meant || meant->id == now->id)
    return {};
  return fail(
    ec::wrong_state, x.what.name() + " was meant for " + meant->name.value()
                       + ", which is gone; repeat it to run it on " + now->name.value());
}

expected<parts::v1::RunCommand::Reply> interpreter::ask(const typed_command& x) {
  auto request = parts::v1::RunCommand{};
  request.set_name(x.what.name());
  request.set_user(user_name());
  for (const auto& word : x.given.arguments) {
    // The node cannot read the files of the shell.
    const auto index = static_cast<std::size_t>(request.arguments_size());
    const auto content = names_file(x, index) ? file_argument(word) : word;
    if (!content)
      return content.error();
    request.add_arguments(*content);
  }
  for (const auto& [name, value] : x.given.flags)
    (*request.mutable_flags())[name] = value;
  for (const auto& flag : x.what.flags())
    if (flag.value() == parts::binary_file_value && x.given.has_flag(flag.name())) {
      const auto content = actors::read_text("the file", x.given.value_of(flag.name()));
      if (!content)
        return content.error();
      (*request.mutable_flags())[flag.name()] = to_base64(*content);
    }
  if (auto why = check_encoding(request))
    return why;
  const auto deadline = parts::deadline_of(x.what, where_->deadline());
  auto reply = where_->client().ask(request, deadline);
  // The node may have failed since the last command. Then ask another node.
  if (!reply && x.what.effect() == Effect::NONE && is_lost(reply.error()))
    if (!where_->reach())
      reply = where_->client().ask(request, deadline);
  return reply;
}

exit_status interpreter::print(const parts::shown& x) {
  if (form_.as_json) {
    *out_ << x.json << '\n';
    // A list in JSON has no place to say that the rows of a node are missing.
    for (const auto& note : x.text.notes)
      if (note.meaning == parts::tone::warning && x.json.starts_with('['))
        *errors_ << parts::printable(note.text) << '\n';
  } else {
    *out_ << render_table(x.text, form_.coloured);
  }
  if (out_->flush())
    return exit_status::ok;
  return report(
    fail(ec::system, "the answer could not be written to stdout"), exit_status::failed);
}

} // namespace troupe::apps::shell
