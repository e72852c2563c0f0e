#include "router/zookeeper/port/hub_actor.hpp"

#include "router/data/ask_data.hpp"
#include "storage/model/row_fetch.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::zookeeper {

namespace {

constexpr auto store_time = duration{std::chrono::seconds{5}};
constexpr auto keep_after_read = std::chrono::minutes{1};
constexpr auto readers_max = std::size_t{1'000};

router::data_read_request read_of_head(duration time_left) {
  return {
    {},
    tree_slot,
    {std::string{head_key}},
    storage::row_fetch{storage::space::app},
    storage::read_level::lease,
    time_left};
}

error tree_is_away() {
  return fail(
    ec::unreachable, "the ZooKeeper tree has no master at the moment; try again");
}

found_znodes find_znodes(const znode_tree& tree, const read_tree& x) {
  auto result = found_znodes{};
  auto bytes = std::size_t{0};
  for (const auto& pattern : x.patterns)
    tree.match(pattern, [&](const std::string& path, const znode& node) {
      bytes += path.size() + size_of(node.data);
      result.has_more = bytes > x.bytes_max;
      if (!result.has_more)
        result.znodes.push_back(
          {path, node.data.value_or(""), node.owner, node.created_ms, node.version,
           node.children.size()});
      return !result.has_more;
    });
  return result;
}

class hub_state {
public:
  static inline constexpr const char* name = hub_name;
  using pointer = hub_actor::stateful_pointer<hub_state>;

  explicit hub_state(pointer self) : self_{self} {}

  void start(hub_environment environment) {
    in_ = std::move(environment);
    in_.cores->leading.set_master(false); // Replies to an earlier actor are lost.
    in_.cores->wake = [self = caf::actor_cast<hub_actor>(self_)] {
      caf::anon_send(self, caf::flush_atom_v);
    };
    self_->set_down_handler([this](const caf::down_msg& x) {
      std::erase_if(listeners_, [&](const tree_listener& each) {
        return each.address() == x.source;
      });
    });
    self_->send(
      in_.router, router::subscribe_data{caf::actor_cast<router::data_listener>(self_)});
  }

  void on(const router::data_changed& x) {
    const auto shard = x.now->map->shard_of(tree_slot);
    own_id_ = x.now->self;
    master_ = shard ? x.now->map->master_of(*shard) : std::nullopt;
    in_.cores->leading.set_master(master_ == own_id_);
    flush();
  }

  void on(const cluster::peer_identity& from, const packet& x) {
    if (from.role != cluster::link_role::node)
      return;
    deliver(from.id, x);
    flush();
  }

  void on(const watch_tree& x) {
    self_->monitor(x.listener);
    listeners_.push_back(x.listener);
    told_zxid_ = -1;
    flush();
  }

  void on(hold_znodes& x) {
    auto& own = in_.cores->own;
    if (!own)
      own.emplace(in_.cores->following, in_.node_name, in_.new_password());
    own->hold(std::move(x.data_by_path));
    own->tick();
    flush();
  }

  caf::result<found_znodes> on(const look_at_tree& x) {
    if (const auto* tree = in_.cores->following.tree()) {
      needed_until_ = now() + keep_after_read;
      return x.look(*tree);
    }
    auto reply_target
      = reader{x, self_->make_response_promise<found_znodes>(), now() + x.time_left};
    router::ask_data(
      self_, in_.data, read_of_head(x.time_left),
      [this, reply_target](const expected<router::data_reply>& reply) mutable {
        const auto rows = reply ? storage::decode_rows(reply->reply) : reply.error();
        if (!rows || rows->empty() || readers_.size() >= readers_max) {
          reply_target.promise.deliver(tree_is_away());
        } else if (!rows->front()) {
          reply_target.promise.deliver(reply_target.what.look(znode_tree{}));
        } else {
          needed_until_ = reply_target.deadline + keep_after_read;
          readers_.push_back(reply_target);
          flush();
        }
      });
    return reply_target.promise;
  }

  void tick(std::uint64_t number) {
    if (!timer_.rings(number))
      return;
    if (in_.cores->own)
      in_.cores->own->tick();
    if (in_.reports != nullptr)
      in_.reports->show(in_.cores->serving->figures());
    const auto* tree = in_.cores->following.tree();
    if (tree != nullptr && std::exchange(told_zxid_, tree->zxid) != tree->zxid)
      for (const auto& x : listeners_)
        self_->send(x, tree_changed{});
    flush();
  }

  void flush() {
    auto& cores = *in_.cores;
    const auto is_needed = cores.serving || !listeners_.empty() || now() < needed_until_
                           || (cores.own && cores.own->is_active());
    cores.following.follow(is_needed ? master_ : std::nullopt);
    for (auto has_more = true; has_more;) {
      has_more = post(cores.following.flush(now()));
      const auto wall_ms = storage::to_wall_ms(in_.context->clock->wall_time());
      has_more |= perform(cores.leading.flush(now(), static_cast<std::int64_t>(wall_ms)));
    }
    for (auto& x : std::exchange(readers_, {}))
      if (const auto* tree = cores.following.tree())
        x.promise.deliver(x.what.look(*tree));
      else if (now() >= x.deadline)
        x.promise.deliver(tree_is_away());
      else
        readers_.push_back(std::move(x));
    if (is_needed || cores.leading.is_active())
      timer_.plan(self_, *in_.context->clock, now() + tick_interval);
  }

private:
  struct reader {
    look_at_tree what;
    caf::typed_response_promise<found_znodes> promise;
    time_point deadline;
  };

  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  void deliver(const node_id& from, const packet& x) {
    if (x.is_for_leader)
      return in_.cores->leading.receive(from, x, now());
    in_.cores->following.receive(x, now());
    if (in_.cores->serving)
      in_.cores->serving->resume(now());
  }

  /// Returns whether a core of this node has received something.
  bool post(std::vector<addressed_packet> packets) {
    auto result = false;
    for (auto& x : packets)
      if (x.node != own_id_) {
        self_->send(
          in_.links,
          cluster::post{x.node, hub_name, caf::make_message(std::move(x.what))});
      } else if (in_.cores->following.tree() == nullptr) {
        // Through the mailbox, so that a large tree does not stop the loop.
        auto sender = cluster::peer_identity{};
        sender.id = own_id_;
        sender.role = cluster::link_role::node;
        self_->send(self_, std::move(sender), std::move(x.what));
      } else {
        deliver(own_id_, x.what);
        result = true;
      }
    return result;
  }

  bool perform(leader::output out) {
    if (out.store)
      store(std::move(*out.store));
    for (const auto& client : out.expired) {
      in_.context->metrics
        ->make_counter(
          "troupe_zookeeper_expired_sessions_total",
          "ZooKeeper sessions that have expired.")
        .add();
      if (lines_.take(now()))
        in_.context->log.info("a ZooKeeper session has expired", "client", client);
    }
    if (out.failure && lines_.take(now()))
      in_.context->log.warn("the ZooKeeper tree must be read again", "why", out.failure);
    return post(std::move(out.packets));
  }

  void store(store_request x) {
    const auto done = [this, term = x.term](expected<router::data_reply> reply) {
      in_.cores->leading.stored(
        term, reply ? expected<std::string>{std::move(reply->reply)} : reply.error(),
        now());
      flush();
    };
    // A lock must not lose an acknowledged write, whatever `storage.ack` says.
    if (auto* write = std::get_if<storage::conditional_write>(&x.what))
      return router::ask_data(
        self_, in_.data,
        router::data_write_request{
          {}, tree_slot, std::move(*write), storage::ack_mode::quorum, store_time},
        done);
    auto read = read_of_head(store_time);
    if (const auto* scan = std::get_if<storage::row_scan>(&x.what)) {
      read.keys.clear();
      read.what = storage::to_command(*scan);
    }
    router::ask_data(self_, in_.data, std::move(read), done);
  }

  pointer self_;
  hub_environment in_;
  node_id own_id_;
  std::optional<node_id> master_;
  std::vector<reader> readers_;
  std::vector<tree_listener> listeners_;
  std::int64_t told_zxid_ = -1;
  time_point needed_until_ = time_point::min();
  actors::wake_timer timer_;
  line_limit lines_{30, std::chrono::minutes{1}};
};

hub_actor::behavior_type make_hub(hub_state::pointer self, hub_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](const read_tree& x) {
      return state->on(look_at_tree{
        [x](const znode_tree& tree) { return find_znodes(tree, x); }, x.time_left});
    },
    [state](const watch_tree& x) { state->on(x); },
    [state](hold_znodes& x) { state->on(x); },
    [state](const look_at_tree& x) { return state->on(x); },
    [state](const cluster::peer_identity& from, const packet& x) { state->on(from, x); },
    [state](const router::data_changed& x) { state->on(x); },
    [state](caf::flush_atom) { state->flush(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace

hub_actor spawn_hub(caf::actor_system& engine, hub_environment environment) {
  return engine.spawn(make_hub, std::move(environment));
}

} // namespace troupe::zookeeper
