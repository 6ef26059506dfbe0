// Takes locks with Redisson. failover_load.py describes the argument and the output.
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;
import org.redisson.config.Config;

static final long WAIT_MS = 300;

void main(String[] arguments) throws InterruptedException {
  Config config = new Config();
  var servers = config.useSentinelServers().setMasterName("mymaster");
  for (String port : arguments[0].split(",")) servers.addSentinelAddress("redis://127.0.0.1:" + port);
  RedissonClient client = Redisson.create(config);
  for (String name = IO.readln(); name != null; name = IO.readln()) {
    RLock lock = client.getLock(name);
    try {
      if (lock.tryLock(WAIT_MS, TimeUnit.MILLISECONDS)) {
        IO.println("holds");
        IO.readln();
        lock.unlock();
        IO.println("released");
      } else {
        IO.println("refused");
      }
    } catch (RedisException | IllegalStateException | IllegalMonitorStateException error) {
      IO.println("failed " + error);
    }
  }
  client.shutdown();
}
