// Three Socket.IO servers with the Redis adapter, each with one user and a Proa server of its own.
// Arguments: the ports of two followers and of the leader, which is killed after the line "writing".
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createAdapter } from "@socket.io/redis-adapter";
import { createClient } from "redis";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";

const MESSAGES = 30;

// The adapter does not wait for the reply to PUBLISH, so Node.js would end at an error.
const errors = [];
process.on("unhandledRejection", (error) => errors.push(error.message));

async function site(port) {
  const publisher = createClient({ url: `redis://127.0.0.1:${port}` });
  const subscriber = publisher.duplicate();
  const result = { port, received: [], disconnected: false };
  for (const client of [publisher, subscriber]) {
    await client.on("error", () => (result.disconnected = true)).connect();
  }
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  result.io = new Server(http, { adapter: createAdapter(publisher, subscriber) });
  result.io.on("connection", (socket) => (socket.data.port = port));
  result.io.on("port", (answer) => answer(port));
  await subscriber.ping(); // its reply follows those to the adapter's subscriptions
  const user = connect(`http://127.0.0.1:${http.address().port}`);
  user.on("number", (number, acknowledge) => {
    result.received.push(number);
    acknowledge(port);
  });
  await once(user, "connect");
  return result;
}

const ports = (sites) => sites.map((one) => one.port).sort();

// These calls wait for as many answers as PUBSUB NUMSUB counts.
async function checkThatAllAnswer(sites) {
  for (const one of sites) {
    const sockets = await one.io.fetchSockets();
    assert.deepEqual(sockets.map((socket) => socket.data.port).sort(), ports(sites));
    const others = sites.filter((other) => other !== one);
    assert.deepEqual((await one.io.serverSideEmitWithAck("port")).sort(), ports(others));
  }
}

async function main() {
  const sites = await Promise.all(process.argv.slice(2).map(site));
  const survivors = sites.slice(0, 2);
  await checkThatAllAnswer(sites);

  const acknowledged = [];
  let afterTheKill = 0;
  for (let number = 0; afterTheKill < MESSAGES; number++) {
    if (number === MESSAGES) console.log("writing");
    if (sites[2].disconnected) afterTheKill++;
    try {
      const answers = await survivors[number % 2].io.timeout(5000).emitWithAck("number", number);
      assert.ok(survivors.every((one) => answers.includes(one.port)), `${number}: ${answers}`);
      acknowledged.push(number);
    } catch (error) {
      if (error instanceof assert.AssertionError || number < MESSAGES) throw error;
      errors.push(`${number}: ${error.message}`);
    }
  }
  await checkThatAllAnswer(survivors);
  for (const { received, disconnected } of survivors) {
    assert.ok(!disconnected);
    assert.deepEqual(received.filter((number) => acknowledged.includes(number)), acknowledged);
  }
  assert.ok(acknowledged.length >= 2 * MESSAGES - 3, errors.join("\n"));
  console.log(JSON.stringify({ acknowledged: acknowledged.length, errors }));
}

await main().catch((error) => {
  console.error(error, errors);
  process.exit(1);
});
process.exit(0);
