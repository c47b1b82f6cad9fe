import { ok } from "node:assert/strict";
import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Application, Surroundings } from "./application.ts";
import { CommittedOutput } from "./committed-output.ts";
import { NumberedLines } from "./numbered-lines.ts";

const COPIES = ["incrementing", "pooling"];

const FLINK = {
  "parallelism.default": 2,
  "execution.checkpointing.interval": "1s",
  "execution.checkpointing.externalized-checkpoint-retention": "RETAIN_ON_CANCELLATION",
  "restart-strategy.type": "fixed-delay",
  "restart-strategy.fixed-delay.attempts": 20,
  "rest.bind-address": "127.0.0.1",
  "rest.bind-port": 0,
  "jobmanager.bind-host": "127.0.0.1",
  "taskmanager.bind-host": "127.0.0.1",
};

/** A job of Flink copies a topic with exactly-once sinks. Each start restores the last checkpoint. */
export async function flink(around: Surroundings): Promise<Application> {
  const { client, bootstrap, directory, processes } = around;
  for (const name of ["lines", ...COPIES])
    await client.admin().createTopic({ name, partitions: 3 });
  const checkpoints = join(directory, "checkpoints");
  await mkdir(checkpoints);
  const producer = client.producer();
  const lines = new NumberedLines();
  const outputs = COPIES.map((topic) => new CommittedOutput(around, topic, lines));
  return {
    isExactlyOnce: true,
    async start() {
      const last = await lastCheckpoint(checkpoints);
      ok(last !== undefined || lines.all.length === 0, "no checkpoint was retained");
      await processes.java("flink", join(import.meta.dirname, "flink/CopyLines.java"), {
        ...FLINK,
        "bootstrap.servers": bootstrap,
        "io.tmp.dirs": directory,
        "execution.checkpointing.dir": pathToFileURL(checkpoints).href,
        ...(last !== undefined && { "execution.state-recovery.path": pathToFileURL(last).href }),
      });
    },
    async work() {
      await lines.feed((some) => {
        const records = some.map((value) => ({ key: value, value }));
        return producer.sendBatch({ topic: "lines", records });
      });
      for (const output of outputs) await output.complete();
    },
    verify: async () => (await Promise.all(outputs.map((output) => output.verify()))).join("; "),
  };
}

/** The complete checkpoint with the highest number. A restored job goes on counting. */
async function lastCheckpoint(directory: string): Promise<string | undefined> {
  const complete = (await readdir(directory, { recursive: true })).flatMap((path) => {
    const number = /chk-(\d+)._metadata$/.exec(path)?.[1];
    return number === undefined ? [] : [{ number: Number(number), path: join(directory, path) }];
  });
  return complete.toSorted((a, b) => a.number - b.number).at(-1)?.path;
}
