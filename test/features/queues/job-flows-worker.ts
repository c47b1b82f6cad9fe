// Runs all workers of the example, and kills its own process at the point that the arguments name.
import { connect } from "@stratalog/client";
import { startPublisher } from "../../../examples/job-flows.ts";

const [fatalPoint, ...brokers] = process.argv.slice(2);

function pass(point: string): void {
  if (point === fatalPoint) process.kill(process.pid, "SIGKILL");
}

const { videos: _, ...children } = await startPublisher(connect({ brokers }));
for (const [name, queue] of Object.entries(children)) {
  const [addBatch, wait] = [queue.addBatch.bind(queue), queue.wait.bind(queue)];
  queue.addBatch = async (jobs) => {
    pass(`before adding ${name}`);
    const first = await addBatch(jobs.slice(0, 1));
    pass(`while adding ${name}`);
    const added = [...first, ...(await addBatch(jobs.slice(1)))];
    pass(`after adding ${name}`);
    return added;
  };
  queue.wait = (job, options) => wait(job, options).finally(() => pass(`after awaiting ${name}`));
  await queue.work({ handler: () => pass(`inside ${name}`) });
}
process.send?.("ready");
process.on("disconnect", () => process.exit());
