# The jobs of Sidekiq in redis_libraries_test.py. Run alone, it enqueues them.
require 'sidekiq'

class AddJob
  include Sidekiq::Worker

  def perform(name, a, b)
    Sidekiq.redis { |redis| redis.hset('sums', name, a + b) }
  end
end

Sidekiq.configure_server { |config| config.options[:poll_interval_average] = 0.2 }

if $PROGRAM_NAME == __FILE__
  AddJob.perform_async('now', 1, 2)
  AddJob.perform_in(1, 'later', 3, 4)
  Sidekiq::Client.push_bulk('class' => AddJob, 'args' => [['bulk', 5, 6]])
  puts 'done'
end
