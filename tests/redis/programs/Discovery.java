// Writes through Jedis in sentinel or cluster mode; see discovery_test.py.
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;

void main(String[] arguments) {
  String mode = arguments[0];
  Set<HostAndPort> servers = Arrays.stream(arguments).skip(1)
      .map(port -> new HostAndPort("127.0.0.1", Integer.parseInt(port)))
      .collect(Collectors.toCollection(LinkedHashSet::new));
  boolean isSentinel = mode.equals("sentinel");
  try (UnifiedJedis client = isSentinel
      ? RedisSentinelClient.builder().masterName("any-name").sentinels(servers).build()
      : RedisClusterClient.builder().nodes(servers).build()) {
    for (String line; (line = IO.readln()) != null; ) {
      try {
        if (isSentinel) client.sadd(mode, line);
        else client.rpush(mode, line);
        IO.println("acknowledged");
      } catch (JedisException error) {
        IO.println("failed " + error.toString().replace('\n', ' '));
      }
    }
  }
}
