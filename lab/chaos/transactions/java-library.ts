import { type ChildProcessByStdio, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { QUICK_START_JVM } from "../../../test/kit/outside/kafka/apache-kafka.ts";
import {
  type ClientLibrary,
  type Instance,
  PARTITIONS,
  REQUEST_TIMEOUT_MS,
  TOPIC,
  TRANSACTION_TIMEOUT_MS,
} from "./client-library.ts";

type Words = readonly (string | number)[];

/** One JVM for all clients; JavaAgent.java says what it reads and prints. */
export class JavaAgent {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #calls = new Map<number, (kind: string, words: string[]) => void>();
  #count = 0;

  constructor(jars: string) {
    const source = join(import.meta.dirname, "JavaAgent.java");
    const args = [...QUICK_START_JVM, "-cp", join(jars, "*"), source];
    this.#child = spawn("java", args, { stdio: ["pipe", "pipe", "inherit"] });
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      const [call, kind = "", ...words] = line.split(" ");
      this.#calls.get(Number(call))?.(kind, words);
    });
  }

  newClient(): number {
    return this.#count++;
  }

  call(client: number, command: Words, onRecord?: (words: string[]) => void): Promise<string> {
    const call = this.#count++;
    this.#child.stdin.write(`${call} ${client} ${command.join(" ")}\n`);
    return new Promise((resolve, reject) => {
      this.#calls.set(call, (kind, words) => {
        if (kind === "record") return onRecord?.(words);
        this.#calls.delete(call);
        if (kind === "ok") resolve(words.join(" "));
        else reject(new Error(words.join(" ")));
      });
    });
  }

  close(client: number): void {
    this.#child.stdin.write(`- ${client} close\n`);
  }
}

function settingsOf(brokers: readonly string[], more: Record<string, string | number>): Words {
  return Object.entries({
    "bootstrap.servers": brokers.join(","),
    "request.timeout.ms": REQUEST_TIMEOUT_MS,
    "retry.backoff.ms": 30,
    "retry.backoff.max.ms": 300,
    "reconnect.backoff.max.ms": 300,
    ...more,
  }).map(([name, value]) => `${name}=${value}`);
}

async function start(agent: JavaAgent, brokers: readonly string[], id: string): Promise<Instance> {
  const client = agent.newClient();
  const call = async (...command: Words): Promise<void> => {
    await agent.call(client, command);
  };
  const settings = settingsOf(brokers, {
    "transactional.id": id,
    "transaction.timeout.ms": TRANSACTION_TIMEOUT_MS,
    "delivery.timeout.ms": REQUEST_TIMEOUT_MS + 500,
    "max.block.ms": 2 * REQUEST_TIMEOUT_MS,
  });
  try {
    await call("start", ...settings);
  } catch (error) {
    agent.close(client);
    throw error;
  }
  return {
    begin: () => call("begin"),
    send: async (partition, value) =>
      Number(await agent.call(client, ["send", TOPIC, partition, value])),
    commitOffset: (offset) => call("offset", id, TOPIC, offset),
    commit: () => call("commit").then(() => "committed"),
    abort: () => call("abort"),
    close: () => agent.close(client),
  };
}

export function javaLibrary(agent: JavaAgent, brokers: readonly string[]): ClientLibrary {
  return {
    name: "java",
    // It speaks the second protocol, in which writes add their partition or group.
    requestKinds: ["end", "produce", "offsets"],
    outlivesFailedSend: true,
    outlivesUnknown: false,
    exemptKinds: [],
    start: (transactionalId) => start(agent, brokers, transactionalId),
    async read(listener) {
      const more = { "isolation.level": "read_committed", "auto.offset.reset": "earliest" };
      const reader = agent.newClient();
      const command = ["read", TOPIC, PARTITIONS, ...settingsOf(brokers, more)];
      const onRecord = ([partition, offset, value = ""]: string[]): void =>
        listener.onRecord(Number(partition), Number(offset), value);
      agent.call(reader, command, onRecord).catch((error: Error) => listener.onFailure(error));
    },
  };
}
