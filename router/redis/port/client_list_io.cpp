#include "router/redis/port/client_list_io.hpp"

#include "router/redis/port/client_filter.hpp"
#include "router/redis/port/clients_io.hpp"
#include "router/redis/port/connection_io.hpp"

#include <map>
#include <mutex>

namespace troupe::router::redis {

namespace {

/// One command, while the loops answer it.
class client_census {
public:
  client_census(const port_task& task, task_done done, std::size_t loop_count)
      : filter_{task}, asker_{task.client.id}, done_{std::move(done)}, missing_count_{
                                                                         loop_count} {}

  void visit(resp_clients& of) {
    auto found = std::map<std::uint64_t, std::string>{};
    for (const auto& x : of.open_connections()) {
      const auto activity = x->activity();
      if (!filter_.matches(x->client(), activity))
        continue;
      found[x->client().id] = client_line(x->client(), activity, of.now());
      if (filter_.kills() && x->client().id == asker_)
        x->leave(); // It gets its reply first.
      else if (filter_.kills())
        x->close();
    }
    const auto lock = std::scoped_lock{mutex_};
    lines_.merge(found);
    if (--missing_count_ > 0)
      return;
    auto text = std::string{};
    for (const auto& [id, line] : lines_)
      text += line;
    done_(filter_.reply(lines_.size(), text));
  }

private:
  const client_filter filter_;
  const std::uint64_t asker_;
  const task_done done_;

  std::mutex mutex_;
  std::size_t missing_count_;
  std::map<std::uint64_t, std::string> lines_; // By id.
};

} // namespace

// A loop that does not answer has closed, and so has the connection that asks.
void client_list_feature::run(port_task task, task_done done) {
  if (const auto filter = client_filter{task}; !filter.refusal().empty())
    return done(filter.refusal());
  const auto census
    = std::make_shared<client_census>(task, std::move(done), loops_.size());
  for (const auto& loop : loops_)
    loop->visit([census](resp_clients& x) { census->visit(x); });
}

} // namespace troupe::router::redis
