# Numbered jobs in Sidekiq. failover_load.py describes the arguments and the output.
ports, role, name = ARGV
require "sidekiq/cli" if role == "work"
require "sidekiq"
require "sidekiq/api"

$stdout.sync = true
Redis.silence_deprecations = true
sentinels = ports.split(",").map { |port| {host: "127.0.0.1", port: Integer(port)} }
Sidekiq.redis = {url: "redis://mymaster", sentinels: sentinels, role: :master}

class Job
  include Sidekiq::Worker

  def perform(number) = $stdout.write("done #{number}\n")
end

case role
when "produce"
  $stdin.each_line do |line|
    queue, number = line.split
    Job.set(queue: queue).perform_async(number)
    puts "acknowledged #{number}"
  rescue Redis::BaseError => error
    puts "failed #{number} #{error}"
  end
when "work"
  Sidekiq::CLI.instance.parse(["--queue", name, "--require", File.expand_path(__FILE__)])
  $LOADED_FEATURES << File.expand_path(__FILE__)
  Sidekiq::CLI.instance.run
when "held"
  # Sidekiq keeps no copy of a job that a worker has taken.
  Sidekiq::Queue.new(name).each { |job| puts "held #{job.args.first}" }
end
