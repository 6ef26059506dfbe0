// Limits requests with rate-limiter-flexible, which counts in a script. Argument: port.
import assert from "node:assert/strict";
import { Redis } from "ioredis";
import { RateLimiterRedis, RateLimiterRes } from "rate-limiter-flexible";

const clients = [0, 1, 2, 3].map(() => new Redis({ host: "127.0.0.1", port: Number(process.argv[2]) }));

async function allowed(limiter, user) {
  try {
    await limiter.consume(user);
    return true;
  } catch (refusal) {
    if (refusal instanceof RateLimiterRes) return false;
    throw refusal;
  }
}

const limiters = clients.map((storeClient) => new RateLimiterRedis({ storeClient, points: 30, duration: 600 }));
const answers = await Promise.all(Array.from({ length: 100 }, (_, at) => allowed(limiters[at % 4], "a")));
assert.equal(answers.filter(Boolean).length, 30);
assert.equal((await limiters[0].get("a")).consumedPoints, 100);
assert.ok(await allowed(limiters[0], "b"));

const short = new RateLimiterRedis({ storeClient: clients[0], points: 1, duration: 1 });
assert.ok(await allowed(short, "c"));
while (!(await allowed(short, "c")));  // until the window ends
for (const client of clients) client.disconnect();
