# Sidekiq jobs. As a script, it enqueues them and prints the results as JSON. Sidekiq reads REDIS_URL itself.
require "sidekiq"
require "sidekiq/api"

class Record
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.rpush("runs", number) }
  end
end

class Broken
  include Sidekiq::Worker

  def perform
    raise "broken"
  end
end

if $PROGRAM_NAME == __FILE__
  50.times { |number| Record.perform_async(number) }
  Sidekiq::Client.push_bulk("class" => Record, "args" => (50...100).map { |number| [number] })
  Record.perform_in(1, 100)
  Broken.set(retry: 0).perform_async
  # Workers report their counts with each heartbeat.
  sleep 0.2 until Sidekiq::Stats.new.processed >= 102
  stats = Sidekiq::Stats.new
  puts JSON.generate(
    runs: Sidekiq.redis { |redis| redis.lrange("runs", 0, -1) }.map(&:to_i).sort,
    dead: Sidekiq::DeadSet.new.map { |job| job["error_message"] },
    processed: stats.processed,
    failed: stats.failed,
    queued: stats.enqueued + stats.scheduled_size,
    workers: Sidekiq::ProcessSet.new.size
  )
end
