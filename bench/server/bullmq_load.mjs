// Prints how many jobs BullMQ adds and completes in a second. Arguments: port, seconds, and
// "awaits-replica" if the reply of each script counts only after a WAITAOF.
import { setImmediate, setTimeout } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";

const PAIRS = 5; // of a producer and a worker, each with its own connection
const CONCURRENCY = 10; // jobs that a producer has open, and that a worker runs at once
const WARM_UP_MS = 1000;
const [port, seconds] = process.argv.slice(2, 4).map(Number);

// The scripts that are sent during one WAITAOF share the next one.
function awaitReplica(client) {
  const send = client.sendCommand.bind(client);
  let open = Promise.resolve();
  let next = null;
  client.sendCommand = (command, stream) => {
    const reply = send(command, stream);
    if (!command.name.startsWith("eval")) return reply;
    next ??= open.then(() => setImmediate()).then(() => {
      next = null;
      return (open = client.call("WAITAOF", 1, 1, 0));
    });
    return Promise.all([reply, next]).then(([result]) => result);
  };
}

function connect() {
  const connection = new Redis({ host: "127.0.0.1", port, maxRetriesPerRequest: null });
  if (process.argv[4] === "awaits-replica") awaitReplica(connection);
  return connection;
}

function fail(error) {
  console.error(error);
  process.exit(1);
}

// Each producer adds a job when its last one is completed, so the queue does not grow.
const waiting = new Map();
let added = 0;
let completed = 0;
async function produce(queue) {
  for (;;) {
    const number = added++;
    const done = new Promise((resolve) => waiting.set(number, resolve));
    await queue.add("job", { number }, { removeOnComplete: true });
    await done;
    waiting.delete(number);
    completed++;
  }
}

for (let pair = 0; pair < PAIRS; pair++) {
  new Worker("bench", async () => {}, { connection: connect(), concurrency: CONCURRENCY })
    .on("completed", (job) => waiting.get(job.data.number)())
    .on("error", fail);
  const queue = new Queue("bench", { connection: connect() }).on("error", fail);
  for (let slot = 0; slot < CONCURRENCY; slot++) produce(queue).catch(fail);
}
while (completed < PAIRS * CONCURRENCY) await setTimeout(10);
await setTimeout(WARM_UP_MS);
const [before, began] = [completed, performance.now()];
await setTimeout(1000 * seconds);
console.log((1000 * (completed - before)) / (performance.now() - began));
process.exit(0);
