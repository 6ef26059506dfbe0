// Writes through ioredis in sentinel or cluster mode; see discovery_test.py.
import { createInterface } from "node:readline";
import { Cluster, Redis } from "ioredis";

const [mode, ...ports] = process.argv.slice(2);
const servers = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const client = mode === "sentinel" ? new Redis({ sentinels: servers, name: "any-name" }) : new Cluster(servers);
client.on("error", () => {}); // of connections; a failed write throws
for await (const line of createInterface({ input: process.stdin })) {
  try {
    await (mode === "sentinel" ? client.sadd(mode, line) : client.rpush(mode, line));
    console.log("acknowledged");
  } catch (error) {
    console.log("failed", JSON.stringify(String(error)));
  }
}
