// Prepared statements. A plain one is prepared in each group that executes it. Any other is
// prepared on the models, and executed as a text with its values. Part of `dispatcher`.
#include "actors/base/bytes.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <boost/asio/post.hpp>

namespace troupe::sql {

namespace {

// Rows of a bulk execution that are planned before other clients have their turn.
constexpr std::size_t bulk_turn_max = 200;

} // namespace

void dispatcher::take_prepared_command() {
  number_ = session().read(payload_).prepared;
  prepared_ = statements_.find(number_);
  for (const auto& x : branches_) // It may have been prepared before there was a map.
    if (const auto* there = prepared_ ? nullptr : x->session().prepared(number_))
      prepared_ = &statements_.add(
        number_, {x->group(), there->database, {there->parameter_count}});
  plan_ = {};
  now_.is_payload = true;
  now_.touched_before = touched_.size();
  if (command_ == command::close_statement)
    return close_prepared(0);
  const auto pass_to = [this](sql::branch& to) {
    enter(to, [this, &to] { pass(to, payload_, [this] { passed(); }); });
  };
  if (prepared_ == nullptr)
    return pass_to(*leader_); // Its session has the error.
  auto& at = *branch_of(prepared_->group);
  const auto& text = at.session().prepared(number_)->text;
  if (command_ == command::reset_statement)
    statements_.reset(*prepared_);
  if (command_ == command::reset_statement || command_ == command::fetch)
    return pass_to(at);
  const auto is_mapped = prepared_->mapped_in == groups_.map().version;
  if (command_ != command::long_data) {
    now_.text = text;
    return is_mapped ? put_parameters() : begin_statement(text, true);
  }
  if (!is_mapped && plan_sql(text, context()).what == kind::plain) {
    prepared_->has_sent_data = true;
    return pass_to(at);
  }
  prepared_->mapped_in = groups_.map().version;
  statements_.keep_long_data(*prepared_, payload_, size_);
  if (size_ > payload_.size())
    return fail(too_many_values());
  conclude(false);
}

// What troupe refuses may depend on the values, so it refuses when they come.
void dispatcher::prepare() {
  if (size_ > payload_.size() && plan_.what != kind::plain)
    return fail(sql_refusal("The statement is too long", "Prepare a shorter one"));
  auto databases = std::move(plan_.databases);
  if (plan_.what != kind::plain) {
    databases.clear();
    if (groups_.map().find(plan_.name) != nullptr)
      databases.push_back(plan_.name);
  }
  plan_ = {
    .length = now_.text.size(),
    .databases = std::move(databases),
    .mentioned = std::move(plan_.mentioned),
    .uses_variables = plan_.uses_variables};
  now_.holds_answer = true;
  execute_plain();
}

/// Returns false if its long data has gone to another group.
bool dispatcher::share_prepared(sql::branch& to) {
  const auto has_sent_data = std::exchange(prepared_->has_sent_data, false);
  auto* from = branch_of(std::exchange(prepared_->group, to.group()));
  prepared_->parameters.types.clear(); // The session learns newer ones.
  if (from == &to)
    return true;
  auto statement = *from->session().prepared(number_);
  statement.database = groups_.places().has(to.group(), prepared_->database)
                         ? prepared_->database
                         : to.session().database();
  to.session().share(number_, std::move(statement));
  now_.text = to.session().prepared(number_)->text;
  if (has_sent_data)
    from->session().closed_statement(number_);
  return !has_sent_data;
}

void dispatcher::close_prepared(std::size_t from) {
  while (from < branches_.size()
         && branches_[from]->session().prepared(number_) == nullptr)
    ++from;
  if (from == branches_.size()) {
    prepared_ = nullptr;
    statements_.close(number_);
    return conclude(false);
  }
  auto payload = std::string{static_cast<char>(command::close_statement)};
  append_little_endian(payload, number_, 4);
  branches_[from]->ask(
    payload, 0, [this, from](const auto&) { close_prepared(from + 1); });
}

void dispatcher::put_parameters() {
  prepared_->mapped_in = groups_.map().version;
  if (size_ > payload_.size())
    return fail(too_many_values());
  auto texts = statements_.bind(
    *prepared_, *branch_of(prepared_->group)->session().prepared(number_), payload_,
    session().syntax());
  if (const auto* why = std::get_if<sql_error>(&texts))
    return fail(*why);
  texts_ = std::get<std::vector<std::string>>(std::move(texts));
  now_.text = {};
  if (texts_.empty())
    return answer({});
  begin_statement(texts_.front(), false);
}

void dispatcher::plan_bulk() {
  if (pending_)
    return fail(*std::exchange(pending_, std::nullopt));
  const auto again = guarded([this] {
    boost::asio::post(groups_.base().poller().executor(), guarded([this] { route(); }));
  });
  for (std::size_t turn = 0; bulk_.row_count < texts_.size(); ++turn) {
    if (turn >= bulk_turn_max)
      return again();
    turn += texts_[bulk_.row_count].size() / 256; // A long row counts as several.
    auto x = plan_sql(texts_[bulk_.row_count], context());
    if (!has_values(x, again))
      return;
    if (const auto why = bulk_.add(std::move(x), std::exchange(now_.first_id, {})))
      return fail(*why);
  }
  plan_ = bulk_.plan;
  plan_.length = now_.text.size();
  now_.first_id = bulk_.first_id;
  execute_pieces();
}

} // namespace troupe::sql
