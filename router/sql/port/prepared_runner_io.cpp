#include "router/sql/port/prepared_runner_io.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <utility>

#include <boost/asio/post.hpp>

namespace troupe::sql {

namespace {

// Rows of a bulk execution that are planned before other clients have their turn.
constexpr std::size_t bulk_turn_max = 200;

} // namespace

void prepared_runner::take_prepared_command() {
  number_ = session().read(command_.payload).prepared;
  command_.prepared = statements_.find(number_);
  for (const auto& x :
       branches_.all()) // It may have been prepared before there was a map.
    if (const auto* there = command_.prepared ? nullptr : x->session().prepared(number_))
      command_.prepared = &statements_.add(
        number_, {x->group(), there->database, {there->parameter_count}});
  plan_ = {};
  current_.is_payload = true;
  coordinator_.keep_touched();
  if (command_.kind == command::close_statement)
    return close_prepared(0);
  const auto pass_to = [this](branch& to) {
    branches_.enter(to, [this, &to] {
      owner_.pass(to, command_.payload, [this] { owner_.passed(); });
    });
  };
  if (command_.prepared == nullptr)
    return pass_to(*branches_.leader()); // Its session has the error.
  auto& at = *branches_.branch_of(command_.prepared->group);
  const auto& text = at.session().prepared(number_)->text;
  if (command_.kind == command::reset_statement)
    statements_.reset(*command_.prepared);
  if (command_.kind == command::reset_statement || command_.kind == command::fetch)
    return pass_to(at);
  const auto is_mapped = command_.prepared->mapped_in == groups_.map().version;
  if (command_.kind != command::long_data) {
    current_.text = text;
    return is_mapped ? put_parameters() : owner_.begin_statement(text, true);
  }
  if (!is_mapped && plan_sql(text, owner_.context()).what == kind::plain) {
    command_.prepared->has_sent_data = true;
    return pass_to(at);
  }
  command_.prepared->mapped_in = groups_.map().version;
  statements_.keep_long_data(*command_.prepared, command_.payload, command_.size);
  if (!command_.is_whole())
    return fail(too_many_values());
  owner_.conclude(false);
}

// What troupe refuses may depend on the values, so it refuses when they come.
void prepared_runner::prepare() {
  if (!command_.is_whole() && plan_.what != kind::plain)
    return fail(sql_refusal("The statement is too long", "Prepare a shorter one"));
  auto databases = std::move(plan_.databases);
  if (plan_.what != kind::plain) {
    databases.clear();
    if (groups_.map().find(plan_.name) != nullptr)
      databases.push_back(plan_.name);
  }
  plan_ = {
    .length = current_.text.size(),
    .databases = std::move(databases),
    .mentioned = std::move(plan_.mentioned),
    .uses_variables = plan_.uses_variables};
  current_.holds_answer = true;
  router_.execute_plain();
}

bool prepared_runner::share_prepared(branch& to) {
  const auto has_sent_data = std::exchange(command_.prepared->has_sent_data, false);
  auto* from = branches_.branch_of(std::exchange(command_.prepared->group, to.group()));
  command_.prepared->parameters.types.clear(); // The session learns newer ones.
  if (from == &to)
    return true;
  auto statement = *from->session().prepared(number_);
  statement.database = groups_.places().has(to.group(), command_.prepared->database)
                         ? command_.prepared->database
                         : to.session().database();
  to.session().share(number_, std::move(statement));
  current_.text = to.session().prepared(number_)->text;
  if (has_sent_data)
    from->session().closed_statement(number_);
  return !has_sent_data;
}

void prepared_runner::close_prepared(std::size_t from) {
  while (from < branches_.all().size()
         && branches_.all()[from]->session().prepared(number_) == nullptr)
    ++from;
  if (from == branches_.all().size()) {
    command_.prepared = nullptr;
    statements_.close(number_);
    return owner_.conclude(false);
  }
  auto payload = command_payload(command::close_statement);
  append_little_endian(payload, number_, 4);
  branches_.all()[from]->ask(
    payload, 0, [this, from](const auto&) { close_prepared(from + 1); });
}

void prepared_runner::put_parameters() {
  command_.prepared->mapped_in = groups_.map().version;
  if (!command_.is_whole())
    return fail(too_many_values());
  auto texts = statements_.bind(
    *command_.prepared,
    *branches_.branch_of(command_.prepared->group)->session().prepared(number_),
    command_.payload, session().syntax());
  if (const auto* why = std::get_if<sql_error>(&texts))
    return fail(*why);
  texts_ = std::get<std::vector<std::string>>(std::move(texts));
  current_.text = {};
  if (texts_.empty())
    return answer({});
  owner_.begin_statement(texts_.front(), false);
}

void prepared_runner::plan_bulk() {
  if (coordinator_.is_lost())
    return fail(coordinator_.take_loss());
  const auto again = owner_.guarded([this] {
    boost::asio::post(
      groups_.base().poller().executor(), owner_.guarded([this] { route(); }));
  });
  for (std::size_t turn = 0; bulk_.row_count < texts_.size(); ++turn) {
    if (turn >= bulk_turn_max)
      return again();
    turn += texts_[bulk_.row_count].size() / 256; // A long row counts as several.
    auto x = plan_sql(texts_[bulk_.row_count], owner_.context());
    if (!owner_.ids().has_values(x, again))
      return;
    if (const auto why = bulk_.add(std::move(x), std::exchange(current_.first_id, {})))
      return fail(*why);
  }
  plan_ = bulk_.plan;
  plan_.length = current_.text.size();
  current_.first_id = bulk_.first_id;
  owner_.pieces().execute_pieces();
}

void prepared_runner::command_ended() {
  if (bulk_.bytes > 0)
    bulk_ = {};
  texts_ = {};
}

void prepared_runner::note_prepared(std::string_view answer) {
  const auto number = session().next_prepared() - 1;

  if (const auto* there = session().prepared(number))
    statements_.add(
      number, {branches_.leader()->group(),
               branches_.database,
               {there->parameter_count},
               read_prepared_columns(answer)});
}

} // namespace troupe::sql
