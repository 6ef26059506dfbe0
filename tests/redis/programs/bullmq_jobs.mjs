// Numbered jobs in BullMQ. failover_load.py describes the arguments and the output.
import { createInterface } from "node:readline";
import { Queue, Worker } from "bullmq";

const [ports, role, name] = process.argv.slice(2);
const sentinels = ports.split(",").map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const options = { connection: { name: "mymaster", sentinels } };
const logged = (emitter) => emitter.on("error", (error) => console.error(error.message));

if (role === "produce") {
  const queues = {};
  for await (const line of createInterface({ input: process.stdin })) {
    const [queue, number] = line.split(" ");
    queues[queue] ??= logged(new Queue(queue, options));
    await queues[queue].add("job", { number }).then(
      () => console.log("acknowledged", number),
      (error) => console.log("failed", number, error.message));
  }
} else if (role === "work") {
  logged(new Worker(name, async (job) => console.log("done", job.data.number), options));
} else {
  // BullMQ repeats an active job up to 30 s after the end of its lock.
  const queue = new Queue(name, options);
  for (const job of await queue.getJobs(["active", "waiting"])) console.log("held", job.data.number);
  await queue.close();
}
