// Prepared statements. A plain one is prepared in each group that executes it. Any other is
// prepared on the models, and executed as a text with its values. Part of `sql_dispatcher`.
#include "router/sql/map/refusal.hpp"
#include "router/sql/port/dispatcher_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <iterator>

#include <boost/asio/post.hpp>

namespace troupe::router {

namespace {

// The text with its values has to fit into one packet.
constexpr std::size_t values_bytes_max = std::size_t{15} << 20;

// Where the data begins in COM_STMT_SEND_LONG_DATA, behind the number of the parameter.
constexpr std::size_t long_data_at = 7;

// Rows of a bulk execution that are planned before other clients have their turn.
constexpr std::size_t bulk_turn_max = 200;

std::size_t long_bytes_of(const sql_parameter_state& x) {
  auto result = std::size_t{0};
  for (const auto& each : x.long_data)
    result += each.second.size();
  return result;
}

sql_error too_many_values() {
  return sql_refusal(
    "The values of a statement on a sharded table are limited to 15 MiB",
    "Send fewer or shorter ones");
}

} // namespace

/// Null if the client has no such statement.
sql_dispatcher::known_statement* sql_dispatcher::find_statement(std::uint32_t number) {
  if (const auto found = statements_.find(number); found != statements_.end())
    return &found->second;
  for (const auto& x : branches_) // It was prepared before there was a map.
    if (const auto* there = x->session().prepared(number))
      return &(statements_[number] = {x.get(), there->database});
  return nullptr;
}

void sql_dispatcher::take_prepared_command() {
  number_ = session().read(payload_).prepared;
  prepared_ = find_statement(number_);
  plan_ = {};
  now_.is_payload = true;
  now_.touched_before = touched_.size();
  if (command_ == sql_command::close_statement)
    return close_prepared(0);
  const auto pass_to = [this](sql_branch& to) {
    enter(to, [this, &to] { pass(to, payload_, [this] { passed(); }); });
  };
  if (prepared_ == nullptr)
    return pass_to(*leader_); // Its session has the error.
  const auto& text = prepared_->branch->session().prepared(number_)->text;
  if (command_ == sql_command::reset_statement) {
    long_data_bytes_ -= long_bytes_of(prepared_->parameters);
    prepared_->parameters.long_data.clear();
    prepared_->has_sent_data = prepared_->has_lost_data = false;
  }
  if (command_ == sql_command::reset_statement || command_ == sql_command::fetch)
    return pass_to(*prepared_->branch);
  const auto is_mapped = prepared_->mapped_in == groups_.map().version;
  if (command_ != sql_command::long_data) {
    now_.text = text;
    return is_mapped ? put_parameters() : begin_statement(text, true);
  }
  if (is_mapped || plan_sql(text, context()).what != kind::plain)
    return keep_long_data();
  prepared_->has_sent_data = true;
  pass_to(*prepared_->branch);
}

// What troupe refuses may depend on the values, so it refuses when they come.
void sql_dispatcher::prepare() {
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

void sql_dispatcher::remember_prepared() {
  const auto number = session().next_prepared() - 1;
  if (const auto* there = session().prepared(number))
    statements_[number]
      = {leader_, database_, {there->parameter_count}, read_sql_prepared_columns(held_)};
}

/// Returns false if its long data has gone to another group.
bool sql_dispatcher::share_prepared(sql_branch& to) {
  const auto has_sent_data = std::exchange(prepared_->has_sent_data, false);
  auto* from = std::exchange(prepared_->branch, &to);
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

void sql_dispatcher::close_prepared(std::size_t from) {
  while (from < branches_.size()
         && branches_[from]->session().prepared(number_) == nullptr)
    ++from;
  if (from == branches_.size()) {
    if (prepared_ != nullptr)
      long_data_bytes_ -= long_bytes_of(std::exchange(prepared_, nullptr)->parameters);
    statements_.erase(number_);
    return conclude(false);
  }
  auto payload = std::string{static_cast<char>(sql_command::close_statement)};
  put_sql_integer(payload, number_, 4);
  branches_[from]->ask(
    payload, 0, [this, from](const auto&) { close_prepared(from + 1); });
}

// The command has no answer, so the execution gets the error.
void sql_dispatcher::keep_long_data() {
  prepared_->mapped_in = groups_.map().version;
  const auto fits = size_ >= long_data_at && long_data_bytes_ + size_ <= values_bytes_max;
  prepared_->has_lost_data = prepared_->has_lost_data || !fits;
  if (size_ > payload_.size())
    return fail(too_many_values());
  if (fits) {
    auto in = sql_reader{std::string_view{payload_}.substr(long_data_at - 2)};
    const auto parameter = static_cast<std::uint16_t>(in.integer(2));
    if (parameter < prepared_->branch->session().prepared(number_)->parameter_count) {
      prepared_->parameters.long_data[parameter] += in.rest();
      long_data_bytes_ += in.rest().size();
    }
  }
  conclude(false);
}

void sql_dispatcher::put_parameters() {
  prepared_->mapped_in = groups_.map().version;
  if (size_ > payload_.size())
    return fail(too_many_values());
  const auto& there = *prepared_->branch->session().prepared(number_);
  auto& parameters = prepared_->parameters;
  parameters.count = there.parameter_count;
  if (parameters.types.empty())
    parameters.types = there.types;
  long_data_bytes_ -= long_bytes_of(parameters);
  auto texts = sql_with_parameters(
    there.text, there.syntax, payload_, parameters, values_bytes_max);
  parameters.long_data.clear();
  if (std::exchange(prepared_->has_lost_data, false))
    return fail(too_many_values());
  // The session would end a literal elsewhere, and read the rest of the value as code.
  if (const auto& now = session().syntax();
      now.has_escapes != there.syntax.has_escapes || now.charset != there.syntax.charset
      || now.has_ansi_quotes != there.syntax.has_ansi_quotes)
    return fail(sql_refusal(
      "The character set or sql_mode has changed since the statement was prepared",
      "Prepare it again"));
  if (const auto* why = std::get_if<sql_error>(&texts))
    return fail(*why);
  texts_ = std::get<std::vector<std::string>>(std::move(texts));
  now_.text = {};
  if (texts_.empty())
    return answer({});
  planned_texts_ = 0;
  bulk_ = {.what = kind::write, .writes = true};
  begin_statement(texts_.front(), false);
}

/// Makes one write of the rows of a bulk execution.
void sql_dispatcher::plan_bulk() {
  if (pending_)
    return fail(*std::exchange(pending_, std::nullopt));
  const auto again = guarded([this] {
    boost::asio::post(groups_.base().poller().executor(), guarded([this] { route(); }));
  });
  for (std::size_t turn = 0; planned_texts_ < texts_.size(); ++turn) {
    if (turn >= bulk_turn_max)
      return again();
    turn += texts_[planned_texts_].size() / 256; // A long row counts as several.
    auto x = plan_sql(texts_[planned_texts_], context());
    if (!has_values(x, again))
      return;
    if (x.what == kind::refused)
      return fail(x.why);
    if (
      !x.writes || !x.only_schema.empty()
      || (x.what != kind::one && x.what != kind::write && x.what != kind::copies))
      return fail(sql_refusal(
        "This statement on a sharded table cannot be executed in bulk",
        "Execute it for each row"));
    if (x.id_count > 0 && bulk_.id_count == 0) {
      bulk_.id_count = 1;
      bulk_.highest_id = *now_.first_id;
    }
    now_.first_id.reset();
    bulk_.what = x.what == kind::copies ? kind::copies : kind::write;
    bulk_.name = x.name;
    for (const auto& piece : x.pieces)
      bulk_.length += sizeof(piece) + piece.text.size();
    if (bulk_.length > sql_pieces_bytes_max)
      return fail(sql_pieces_too_long());
    std::ranges::move(x.pieces, std::back_inserter(bulk_.pieces));
    ++planned_texts_;
  }
  plan_ = bulk_;
  plan_.length = now_.text.size();
  now_.first_id = bulk_.highest_id;
  execute_pieces();
}

} // namespace troupe::router
