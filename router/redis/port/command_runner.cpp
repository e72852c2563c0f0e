#include "router/redis/port/command_runner.hpp"

#include "actors/base/text.hpp"
#include "router/redis/commands/command_rights.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/port/call_options.hpp"
#include "router/redis/port/cluster_view.hpp"
#include "router/redis/port/cross_slots.hpp"
#include "router/redis/port/joined_writes.hpp"
#include "router/redis/port/port_commands.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/pubsub/hub.hpp"

#include <algorithm>
#include <chrono>
#include <forward_list>
#include <limits>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto retried_bytes_max = std::size_t{16} << 10;

/// The first words of HTTP requests. A web page could make a browser connect to the port;
/// the rest of its request must not be executed as commands.
bool is_http(std::string_view name) {
  return equals_ignoring_case(name, "post") || equals_ignoring_case(name, "host:");
}

bool runs_inside_multi(const command_spec& x) {
  using id = command_id;
  return x.id == id::discard || x.id == id::exec || x.id == id::multi || x.id == id::quit
         || x.id == id::reset || x.id == id::watch;
}

/// Redis queues `MSET a 1 b`, and reports the error at EXEC.
bool lacks_last_value(const command_spec* x, request_arguments request) {
  return x != nullptr && x->keys.step == 2 && request.size() > 3;
}

bool changes_data(const command_spec& x) {
  return is_write(x.id) && !is_pubsub_command(x) && !x.name.ends_with("_ro");
}

bool has_any_key(const data_command& x) {
  auto result = false;
  x.for_each_key([&](std::string_view) { result = true; });
  return result;
}

} // namespace

class command_runner::steps final : public job_steps {
public:
  steps(command_runner& runner, const port_environment& in, pipeline_output& out)
      : runner_{runner}, in_{in}, out_{out} {}

  [[nodiscard]] bool has_room() const override {
    return runner_.queue_.is_idle() || runner_.has_room();
  }

  void send(data_command&& x, slot in) override {
    auto command = parsed_command{std::move(x), in};
    command.what.origin = client().origin();
    const auto commands = parsed_commands{&command, 1};
    if (in_.rows != nullptr)
      in_.rows->prefetch({&commands, 1});
    runner_.send(command, order_class_of(command.what), inner(*command.what.spec));
  }

  void send_write(storage::command&& what, slot in) override {
    runner_.send_write(std::move(what), in, inner(*runner_.job_spec_));
  }

  void run(const command_spec& spec, const std::vector<std::string>& words) override {
    const auto request = views_of_words(words);
    runner_.execute_at_port(inner(spec, request));
  }

  void start(std::function<void(task_done)> task) override {
    runner_.start(std::move(task), reply_route::inner, out_);
  }

  [[nodiscard]] const client_state& client() const override { return runner_.client_; }
  [[nodiscard]] const port_environment& environment() const override { return in_; }
  [[nodiscard]] queued_transaction& current_transaction() override {
    return runner_.transaction_;
  }

private:
  [[nodiscard]] context
  inner(const command_spec& spec, request_arguments request = {}) const {
    return {spec, request, in_, out_, reply_route::inner};
  }

  command_runner& runner_;
  const port_environment& in_;
  pipeline_output& out_;
};

command_runner::command_runner(
  const resp_pipeline_config& config, std::uint64_t id, std::string peer,
  connection_terms terms)
    : config_{config}, queue_{config} {
  client_.id = id;
  client_.peer = std::move(peer);
  client_.readonly = terms.readonly;
  client_.active_at = terms.since;
  if (terms.database_set.empty()) { // What `find_database` finds before any change.
    client_.has_database = true;
    client_.database_version = 0;
  }
  client_.terms = std::move(terms);
}

// -- the way of a command

void command_runner::execute(
  request_arguments request, const port_environment& in, pipeline_output& out) {
  apply_reply_mode();
  look_up_and_execute(request, in, out);
}

void command_runner::refuse_input(
  std::string_view why, const port_environment& in, pipeline_output& out) {
  apply_reply_mode();
  refuse(nullptr, error_reply(why), in, out);
}

// The queue stays muted until the next command begins, because a job answers later.
void command_runner::apply_reply_mode() {
  queue_.mute(client_.replies != reply_mode::on);
  if (client_.replies == reply_mode::skip_next)
    client_.replies = reply_mode::on;
}

void command_runner::look_up_and_execute(
  request_arguments request, const port_environment& in, pipeline_output& out) {
  if (is_http(request[0])) {
    has_quit_ = true;
    return;
  }
  auto found = look_up_command(request);
  if (found.spec == nullptr) {
    const auto* named = find_command(request[0]);
    if (named != nullptr && named->id == command_id::exec) {
      transaction_ = {};
      found.failure.replace(0, 3, "EXECABORT Transaction discarded because of:");
    }
    if (!transaction_.is_open() || !lacks_last_value(named, request))
      return refuse(named, error_reply(found.failure), in, out);
    found.spec = named;
  }
  const auto& spec = *found.spec;
  const auto c = context{spec, request, in, out};
  if (!admit(c))
    return;
  if (const auto reply
      = pubsub_.only_subscribes() ? answer_subscriber(spec, request) : "";
      !reply.empty())
    return answer(reply, c);
  if (spec.is_data() && pubsub_.is_monitor())
    return refuse(error_reply("ERR Replica can't interact with the keyspace"), c);
  if (!client_.has_database && !reach_database(c))
    return;
  if (awaits_earlier_messages(c))
    return;
  if (transaction_.is_open() && !runs_inside_multi(spec))
    queue_in_transaction(c);
  else
    dispatch(c);
}

void command_runner::dispatch(const context& c) {
  const auto refused_before = c.out.rejected_count + c.out.redirect_count;
  if (c.spec.is_data() && !is_keyspace_task(c.spec, c.in) && !is_pubsub_command(c.spec))
    parse_and_execute(c);
  else if (!queue_.is_idle() && needs_idle_queue(c) && !defers(c))
    hold(c);
  else
    execute_at_port(c);
  if (
    pubsub_.is_monitored() && held_.empty()
    && c.out.rejected_count + c.out.redirect_count == refused_before)
    pubsub_.show_to_monitors(c.spec, c.request, c.in);
}

bool command_runner::try_parsed(
  parsed_command& x, const port_environment& in, pipeline_output& out) {
  const auto c = context{*x.what.spec, {}, in, out};
  if (
    is_pubsub_command(c.spec)
    || (in.feature_of(c.spec) != nullptr && (is_keyspace_task(c.spec, in) || last_source_ != message_source::master)))
    return false; // A script may need `awaits_earlier_messages`.
  if (!admit(c))
    return true;
  const auto result = execute_data(x, c);
  is_stalled_ = result == progress::must_wait;
  return result == progress::taken;
}

bool command_runner::admit(const context& c) {
  client_.last_command = &c.spec;
  client_.active_at = c.in.now;
  if (c.in.keys == nullptr && !client_.database.is_followed)
    return true;
  auto refusal = refusal_of(c.spec, client_, c.in);
  if (refusal.empty() && client_.database.is_followed && changes_data(c.spec))
    refusal = error_reply(followed_error);
  if (!refusal.empty())
    refuse(refusal, c);
  return refusal.empty();
}

// Returns whether the command can go on now.
bool command_runner::reach_database(const context& c) {
  if (c.spec.group == "sentinel") // Clients ask just when the catalog may have no master.
    return true;
  // The descriptions of the node and the cluster are there also while the catalog is not.
  const auto describes
    = c.spec.id == command_id::info || c.spec.id == command_id::config_get
      || (c.spec.kind == command_kind::cluster && c.in.feature_of(c.spec) == nullptr);
  if (
    c.spec.group == "connection" && c.spec.id != command_id::select
    && c.in.feature_of(c.spec) == nullptr)
    return true;
  if (!opening_reply_ && c.in.databases != nullptr) {
    hold(c);
    if (!queue_.is_idle())
      return false;
    opening_reply_.emplace();
    const auto open
      = [directory = c.in.databases, set = client_.database_set](task_done done) {
          directory->open(set, [done = std::move(done)](const std::string& failure) {
            done(failure.empty() ? failure : error_reply(failure));
          });
        };
    start(open, reply_route::inner, c.out);
    return false;
  }
  find_database(client_, c.in);
  if (client_.has_database || describes)
    return true;
  auto refusal = refusal_of_set(client_.who, client_, c.in);
  if (refusal.empty())
    refusal = opening_reply_.value_or("");
  refuse(
    refusal.empty() ? error_reply("TRYAGAIN this node does not know the databases yet")
                    : refusal,
    c);
  return false;
}

// -- commands on data

void command_runner::parse_and_execute(const context& c) {
  auto command = parsed_command{};
  if (const auto wrong = parse_data_command(c.spec, c.request, command.what);
      !wrong.empty())
    return refuse(error_reply(wrong), c);
  const auto of_keys
    = client_.database.home ? client_.database.home : common_slot(command.what);
  if (!of_keys && has_any_key(command.what)) {
    if (const auto refusal = refusal_of(command.what, client_.who.rights);
        !refusal.empty())
      return refuse(refusal, c);
    if (is_redirected() || !can_split(c.spec))
      return refuse(refuse_cross_slots(client_), c);
    count_call(c.spec, c.in);
    return begin_job(make_split_job(command.what, config_.limits.request_max.bytes), c);
  }
  command.in = slot_for(client_, of_keys);
  const auto commands = parsed_commands{&command, 1};
  if (c.in.rows != nullptr)
    c.in.rows->prefetch({&commands, 1});
  const auto result = execute_data(command, c);
  if (result != progress::taken)
    hold(c);
  if (result == progress::needs_task && queue_.is_idle()) {
    has_run_task_ = true;
    start(task_for(c), reply_route::inner, c.out);
  }
}

command_runner::progress
command_runner::execute_data(parsed_command& x, const context& c) {
  auto& command = x.what;
  if (client_.who.rights) {
    if (const auto refusal = refusal_of(command, client_.who.rights); !refusal.empty()) {
      refuse(refusal, c);
      return progress::taken;
    }
  }
  if (
    is_redirected() && (c.request.empty() || has_any_key(command))
    && redirect(x.in, is_write(c.spec.id), c))
    return progress::taken;
  const auto what = order_class_of(command);
  const auto blocks = command.has(data_flag::blocks);
  if (!queue_.is_idle() && (blocks || queue_.must_wait(what, x.in, overlap())))
    return progress::must_wait;
  command.origin = client_.origin();
  if (c.spec.is_random)
    command.number = static_cast<std::int64_t>(next_seed());
  if (c.in.feature_of(c.spec) != nullptr)
    return prepare_and_send(x, what, c);
  count_call(c.spec, c.in);
  if (blocks && client_.terms.hub != nullptr) {
    pubsub_.block(x, c.in, c.out);
  } else {
    command.drop(data_flag::blocks);
    send(x, what, c);
  }
  return progress::taken;
}

command_runner::progress
command_runner::prepare_and_send(parsed_command& x, order_class what, const context& c) {
  auto texts = std::forward_list<std::string>{};
  const auto prepared
    = c.in.feature_of(c.spec)->prepare(x.what, port_client_of(client_), texts);
  if (prepared.needs_task && !has_run_task_)
    return progress::needs_task;
  count_call(c.spec, c.in);
  if (prepared.refusal.empty())
    send(x, what, c);
  else
    answer(prepared.refusal, c);
  return progress::taken;
}

void command_runner::send(parsed_command& x, order_class what, const context& c) {
  const auto writes = what != order_class::read;
  const auto is_counted = c.to == reply_route::client;
  // Slaves do not know of writes that are under way, and their versions may be old.
  const auto shard = client_.readonly && !writes && !queue_.has_writes()
                         && &c.spec != &watch_versions_spec()
                       ? c.in.cluster.map().shard_of(x.in)
                       : std::nullopt;
  if (!writes && c.in.rows != nullptr) {
    const auto reply = queue_.read_near(x, shard.has_value(), *c.in.rows, c.to);
    if (c.in.tally != nullptr && is_counted)
      c.in.tally->answered(c.spec, reply);
    if (!reply.empty())
      return;
  }
  auto made = pipeline_request{
    .in = x.in,
    .writes = writes,
    .what = encode(x.what),
    .keys = {},
    .ack = client_.database.ack,
    .spec = is_counted ? &c.spec : nullptr};
  const auto* hub = client_.terms.hub;
  made.may_join = writes && may_join(x.what, hub != nullptr ? hub->awaited() : nullptr);
  if (!writes && !client_.database.home)
    x.what.for_each_key([&](std::string_view key) { made.keys.emplace_back(key); });
  if (shard) {
    made.for_slaves = true;
    made.seen = seen_record{*shard, queue_.seen_of(*shard)};
  }
  queue_.send(std::move(made), what, c.to, c.out);
}

void command_runner::send_write(storage::command&& what, slot in, const context& c) {
  queue_.send(
    {.in = in,
     .writes = true,
     .what = std::move(what),
     .keys = {},
     .ack = client_.database.ack,
     .spec = c.to == reply_route::client ? &c.spec : nullptr},
    order_class::take, c.to, c.out);
}

// Returns whether it has answered.
bool command_runner::redirect(slot in, bool writes, const context& c) {
  // A client that has sent READONLY is served by any node that holds the slot.
  if (client_.readonly && !writes && c.in.cluster.holds(in))
    return false;
  const auto to = c.in.cluster.elsewhere(in);
  if (!to)
    return false;
  const auto reply = moved_reply(in, *to);
  queue_.answer_now(reply);
  ++c.out.redirect_count;
  if (c.in.tally != nullptr)
    c.in.tally->rejected(&c.spec, reply);
  return true;
}

bool command_runner::is_redirected() const {
  return (client_.terms.is_cluster_port || config_.redirect == redirect_mode::always
          || (client_.asked_for_map && config_.redirect == redirect_mode::automatic))
         && !client_.is_standalone();
}

// A cluster client knows that it talks to several servers.
overlap_mode command_runner::overlap() const {
  return is_redirected() ? overlap_mode::all : config_.overlap;
}

// -- replies

void command_runner::answer(std::string_view reply, const context& c) {
  if (c.in.tally != nullptr)
    c.in.tally->answered(c.spec, reply);
  queue_.answer_now(reply, c.to);
}

void command_runner::refuse(
  const command_spec* spec, std::string_view reply, const port_environment& in,
  pipeline_output& out) {
  transaction_.spoil();
  queue_.answer_now(reply);
  ++out.rejected_count;
  if (in.tally != nullptr)
    in.tally->rejected(spec, reply);
}

void command_runner::count_call(const command_spec& spec, const port_environment& in) {
  if (in.tally != nullptr)
    in.tally->called(spec);
}

// -- what is under way

void command_runner::ended(
  std::uint64_t ticket, data_outcome&& outcome, pipeline_output& out) {
  if (outcome.reply.starts_with('-'))
    advise_on_script_error(outcome.reply, client_);
  // The writes of a flush are not in the connection's session, so no fence can stop them.
  if (std::exchange(is_flushing_, false) && leaves_doubt(outcome.reply)) {
    has_quit_ = true;
    pubsub_.reset();
  }
  queue_.ended(ticket, std::move(outcome), out);
  note_progress();
}

void command_runner::note_progress() {
  is_stalled_ = false;
  awaits_all_ = awaits_all_ && !queue_.is_idle();
}

void command_runner::go_on(const port_environment& in, pipeline_output& out) {
  if (client_.database_version != in.database_version)
    find_database(client_, in);
  if (pubsub_.is_open()) {
    const auto size_before = queue_.size();
    pubsub_.serve(in, out);
    if (queue_.size() < size_before) // A deferred PUBLISH has ended.
      note_progress();
  }
  if (job_)
    advance_job(in, out);
  else if (!held_.empty() && !is_stalled_ && !awaits_all_)
    execute_held(in, out);
}

void command_runner::hold(const context& c) {
  held_.assign(c.request.begin(), c.request.end());
  held_bytes_ = bytes_of_words(c.request);
  is_stalled_ = true;
  // Each try copies the command, so a large one is tried only once more.
  awaits_all_ = awaits_all_ || (held_bytes_ > retried_bytes_max && !queue_.is_idle());
}

void command_runner::execute_held(const port_environment& in, pipeline_output& out) {
  for (auto& x : queue_.take_inner())
    if (opening_reply_)
      opening_reply_ = std::move(x.bytes);
  const auto words = std::exchange(held_, {});
  held_bytes_ = 0;
  look_up_and_execute(views_of_words(words), in, out);
  if (held_.empty()) {
    opening_reply_.reset();
    has_run_task_ = false;
  }
}

void command_runner::start(
  std::function<void(task_done)> task, reply_route to, pipeline_output& out) {
  awaits_all_ = true;
  out.tasks.push_back({queue_.add_other(to), std::move(task)});
}

void command_runner::begin_job(std::unique_ptr<port_job> job, const context& c) {
  job_ = std::move(job);
  job_spec_ = &c.spec;
  job_has_begun_ = false;
  advance_job(c.in, c.out);
}

void command_runner::advance_job(const port_environment& in, pipeline_output& out) {
  job_has_begun_ = job_has_begun_ || queue_.is_idle();
  auto of_job = steps{*this, in, out};
  for (auto goes_on = job_has_begun_; goes_on;) {
    for (auto& x : queue_.take_inner())
      job_->answered(std::move(x.bytes));
    const auto size_before = queue_.size();
    if (const auto reply = job_->advance(of_job)) {
      job_.reset();
      return answer(*reply, {*job_spec_, {}, in, out});
    }
    goes_on = queue_.has_inner() || queue_.size() > size_before;
  }
}

void command_runner::abandon() {
  queue_.abandon();
  transaction_ = {};
  held_ = {};
  held_bytes_ = 0;
  job_.reset();
  pubsub_.reset();
  is_stalled_ = awaits_all_ = false;
}

client_activity command_runner::activity() const {
  const auto counts = pubsub_.counts();
  return {
    counts.channels,
    counts.patterns,
    counts.shard_channels,
    transaction_.is_open() ? std::optional{transaction_.commands().size()} : std::nullopt,
    pubsub_.is_waiting(),
    queue_.reply_bytes(),
    held_bytes(),
    pubsub_.is_monitor()};
}

// -- commands that the port answers, as far as they need more than a `client_state`

namespace {

/// Which scripts publish is known only when they have run.
bool may_publish(const command_spec& x) {
  return (x.group == "pubsub" || x.group == "scripting") && x.is_data();
}

} // namespace

// Each database has a lane of its own, in which a later command could overtake.
bool command_runner::needs_idle_queue(const context& c) const {
  using id = command_id;
  return c.spec.id == id::auth || c.spec.id == id::hello || c.spec.id == id::call
         || c.spec.id == id::reset || c.spec.id == id::select || c.spec.id == id::wait
         || c.spec.id == id::monitor || c.in.feature_of(c.spec) != nullptr
         || is_pubsub_command(c.spec) || (c.spec.id == id::quit && pubsub_.is_open());
}

void command_runner::execute_at_port(const context& c) {
  using id = command_id;
  if (c.spec.id == id::exec)
    return execute_exec(c);
  count_call(c.spec, c.in);
  if (c.spec.kind == command_kind::cluster && client_.is_standalone()) {
    answer(error_reply("ERR This instance has cluster support disabled"), c);
  } else if (c.in.feature_of(c.spec) != nullptr) {
    execute_task(c);
  } else if (is_pubsub_command(c.spec) || c.spec.id == id::monitor) {
    execute_pubsub(c);
  } else if (c.spec.group == "transactions") {
    execute_in_transaction_group(c);
  } else if (c.spec.id == id::wait) {
    execute_wait(c);
  } else if (c.spec.id == id::call) {
    execute_call(c);
  } else if (c.spec.id == id::client_reply) {
    set_reply_mode(c);
  } else if (c.spec.id == id::reset) {
    reset(c);
  } else if (c.spec.id == id::config_set) {
    begin_job(make_config_set_job(c.request.subspan(2)), c);
  } else {
    has_quit_ = c.spec.id == id::quit;
    if (has_quit_)
      pubsub_.reset();
    answer(answer_at_port(c.spec, c.request, client_, activity(), c.in), c);
  }
}

std::function<void(task_done)> command_runner::task_for(const context& c) const {
  auto task
    = port_task{&c.spec, {c.request.begin(), c.request.end()}, port_client_of(client_)};
  if (config_.redirect == redirect_mode::always && !client_.is_standalone())
    task.client.own_shards_only = true;
  if (task.client.own_shards_only)
    task.own_shards = c.in.cluster.own_shards();
  return [feature = c.in.feature_of(c.spec), task = std::move(task)](
           task_done done) mutable { feature->run(std::move(task), std::move(done)); };
}

void command_runner::execute_task(const context& c) {
  start(task_for(c), c.to, c.out);
  is_flushing_ = is_flush(c.spec) && overlap() != overlap_mode::all;
  c.out.tasks.back().needs_fence = is_flushing_;
}

/// WAIT count milliseconds
void command_runner::execute_wait(const context& c) {
  const auto count = parse_integer(c.request[1]);
  const auto milliseconds = parse_integer(c.request[2]);
  if (!count)
    return answer(error_reply(not_an_integer), c);
  if (!milliseconds)
    return answer(error_reply("ERR timeout is not an integer or out of range"), c);
  if (*milliseconds < 0)
    return answer(error_reply("ERR timeout is negative"), c);
  if (queue_.written().empty())
    return answer(
      integer_reply(static_cast<std::int64_t>(c.in.cluster.slave_count())), c);
  constexpr auto most = std::int64_t{std::numeric_limits<std::uint32_t>::max()};
  constexpr auto longest = std::chrono::milliseconds{std::chrono::hours{24 * 365}};
  auto& wait = c.out.waits.emplace_back();
  wait.ticket = queue_.add_other(c.to);
  wait.written = queue_.written();
  if (c.to == reply_route::client) // In a transaction it only counts.
    wait.replica_count
      = static_cast<std::uint32_t>(std::clamp(*count, std::int64_t{0}, most));
  if (*milliseconds > 0)
    wait.timeout = std::min(std::chrono::milliseconds{*milliseconds}, longest);
}

/// CALL service method [json [DEADLINE ms] [ATTACH name value]...]
void command_runner::execute_call(const context& c) {
  const auto& request = c.request;
  if (request.size() > 4 && !is_call_option(request[4]))
    return refuse(
      error_reply("ERR CALL takes a service, a method and one JSON text; quote the "
                  "JSON if it contains spaces"),
      c);
  auto call = pipeline_call{
    queue_.add_other(c.to), std::string{request[1]}, std::string{request[2]},
    std::string{request.size() >= 4 ? request[3] : "{}"}, client_.who};
  for (auto i = std::size_t{4}; i < request.size(); ++i)
    call.options.emplace_back(request[i]);
  awaits_all_ = true;
  c.out.calls.push_back(std::move(call));
}

/// CLIENT REPLY ON | OFF | SKIP
void command_runner::set_reply_mode(const context& c) {
  const auto word = lower_case(c.request[2]);
  if (word != "on" && word != "off" && word != "skip")
    return answer(error_reply("ERR syntax error"), c);
  if (word != "on" && c.to == reply_route::inner)
    return answer(error_reply("ERR Command not allowed inside a transaction"), c);
  if (word != "skip")
    client_.replies = word == "on" ? reply_mode::on : reply_mode::off;
  else if (client_.replies == reply_mode::on)
    client_.replies = reply_mode::skip_next;
  queue_.mute(word != "on");
  answer(simple_reply("OK"), c);
}

void command_runner::reset(const context& c) {
  if (std::exchange(client_.replies, reply_mode::on) == reply_mode::off)
    queue_.mute(false);
  transaction_ = {};
  pubsub_.reset();
  client_.name.clear();
  client_.protocol = resp_version::two;
  client_.readonly = client_.terms.readonly;
  client_.who = {};
  client_.key.clear();
  client_.database_number = 0;
  find_database(client_, c.in);
  answer(simple_reply("RESET"), c);
}

// -- transactions

void command_runner::queue_in_transaction(const context& c) {
  const auto refusal = transaction_.add(c.spec, c.request, client_, c.in, config_.limits);
  if (refusal.empty())
    queue_.answer_now(simple_reply("QUEUED"));
  else
    refuse(refusal, c);
}

/// MULTI, DISCARD, WATCH and UNWATCH
void command_runner::execute_in_transaction_group(const context& c) {
  using id = command_id;
  const auto is_open = transaction_.is_open();
  if (c.spec.id == id::watch)
    return execute_watch(c);
  if (c.spec.id == id::multi && is_open)
    return answer(error_reply("ERR MULTI calls can not be nested"), c);
  if (c.spec.id == id::discard && !is_open)
    return answer(error_reply("ERR DISCARD without MULTI"), c);
  if (c.spec.id == id::multi)
    transaction_.open();
  else
    transaction_ = {};
  answer(simple_reply("OK"), c);
}

void command_runner::execute_watch(const context& c) {
  if (transaction_.is_open())
    return answer(error_reply("ERR WATCH inside MULTI is not allowed"), c);
  const auto keys = c.request.subspan(1);
  const auto is_permitted = std::ranges::all_of(keys, [this](std::string_view key) {
    return actors::permits(client_.who.rights, actors::right::read, key);
  });
  const auto refusal
    = is_permitted
        ? transaction_.begin_watch(keys, client_, config_.limits)
        : error_reply("NOPERM this user has no permissions to access one of the "
                      "keys used as arguments");
  if (!refusal.empty()) {
    transaction_.watch_failed();
    return answer(refusal, c);
  }
  // It is not redirected: the client may go on here, and then its EXEC is.
  begin_job(make_watch_job(keys), c);
}

void command_runner::execute_exec(const context& c) {
  if (!transaction_.is_open()) {
    count_call(c.spec, c.in);
    return answer(error_reply("ERR EXEC without MULTI"), c);
  }
  const auto seed = next_seed();
  auto plan = transaction_.plan(client_, c.in, seed);
  const auto in = slot_for(client_, plan.of_keys);
  const auto is_one_request = plan.record && plan.need_tasks.empty()
                              && plan.in_record.size() == transaction_.commands().size();
  if (is_one_request && queue_.must_wait(order_class::take, in, overlap())) {
    awaits_all_ = true; // Planning it after each reply would take too long.
    return hold(c);
  }
  auto ended = std::exchange(transaction_, {});
  if (plan.refusal.empty() && plan.of_keys && is_redirected() && redirect(in, true, c))
    return;
  count_call(c.spec, c.in);
  if (!plan.refusal.empty())
    return answer(plan.refusal, c);
  for (const auto index : plan.in_record)
    count_call(*ended.commands()[index].spec, c.in);
  if (pubsub_.is_monitored())
    for (const auto& x : ended.commands())
      pubsub_.show_to_monitors(*x.spec, views_of_words(x.words), c.in);
  if (is_one_request)
    send_write(*std::move(plan.record), in, c);
  else
    begin_job(
      make_exec_job(std::move(ended), plan, seed, config_.limits.request_max.bytes), c);
}

// -- channels

command_runner::message_source
command_runner::source_of_messages(const command_spec& x) const {
  if (transaction_.is_open()) {
    const auto publishes
      = x.id == command_id::exec
        && std::ranges::any_of(transaction_.commands(), [](const auto& queued) {
             return may_publish(*queued.spec);
           });
    return publishes ? message_source::master : message_source::none;
  }
  if (!may_publish(x))
    return message_source::none;
  return is_pubsub_command(x) ? message_source::this_node : message_source::master;
}

bool command_runner::awaits_earlier_messages(const context& c) {
  const auto source = source_of_messages(c.spec);
  if (source == message_source::none)
    return false;
  auto* hub = client_.terms.hub;
  if (hub == nullptr || last_source_ == message_source::none || last_source_ == source) {
    last_source_ = source;
    return false;
  }
  hold(c);
  if (!queue_.is_idle()) // A master has queued its messages when it replies.
    return true;
  const auto of_all_nodes
    = std::exchange(last_source_, message_source::none) == message_source::master;
  const auto await = [hub, of_all_nodes](task_done done) {
    hub->when_delivered(of_all_nodes, [done = std::move(done)] { done({}); });
  };
  start(await, reply_route::inner, c.out);
  return true;
}

// A client that reads a later write could publish ahead of the message, which Redis rules out.
bool command_runner::defers(const context& c) const {
  return is_publish(c.spec) && c.to == reply_route::client
         && (queue_.has_writes() || pubsub_.has_deferred())
         && config_.overlap == overlap_mode::all && pubsub_.may_defer();
}

void command_runner::execute_pubsub(const context& c) {
  if (client_.terms.hub == nullptr)
    return answer(error_reply("ERR this port has no channels"), c);
  if (c.spec.id == command_id::monitor && c.to == reply_route::inner)
    return answer(error_reply("ERR MONITOR isn't allowed for DENY BLOCKING client"), c);
  // Not `defers` again: another thread may have enabled notifications meanwhile.
  if (is_publish(c.spec) && c.to == reply_route::client && !queue_.is_idle())
    pubsub_.defer(c.spec, c.request);
  else
    pubsub_.execute(c.spec, c.request, c.out);
}

} // namespace troupe::router::redis
