// A process that writes entities and message ids, or transfers, with a journal of their calls.
import { openSync, writeSync } from "node:fs";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { SeededRandom, silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { Dice } from "@stratalog/simulator";
import { BankClient } from "../../../test/kit/simulation/streams/bank-client.ts";
import { EntityWriter } from "../../../test/kit/simulation/streams/entity-writer.ts";
import { writeIds } from "../../../test/kit/simulation/streams/id-writer.ts";
import type { Actor } from "../../../test/kit/simulation/streams/stream-history.ts";
import { machineMs } from "../../queues/journal.ts";
import type { WritersPlan } from "./writers.ts";

const TIMEOUT_MS = 8_000;
/** This does not outlast every outage, which leaves some outcomes unknown. */
const TRANSFER_TIMEOUT_MS = 1_500;
const PAUSE_MS_MAX = 300;
const NEW_ID_MS = 50;

const plan = JSON.parse(process.argv[2] ?? "") as WritersPlan;
const journal = openSync(plan.journalPath, "wx");
const dice = new Dice(new SeededRandom(plan.seed).fork(plan.name));
let [nameCount, isWanted] = [0, true];
process.on("message", () => (isWanted = false));
process.on("disconnect", () => process.exit());

const actor: Actor<unknown> = {
  log: connect({ brokers: [...plan.brokers], logger: silentLogger, requestTimeoutMs: TIMEOUT_MS }),
  dice,
  nowMs: machineMs,
  newName: () => `${plan.name}/${++nameCount}`,
  pause: () => delay(dice.below(PAUSE_MS_MAX)).then(() => isWanted),
  // Each line is written at once, so kill -9 loses none.
  record: (event) => void writeSync(journal, `${JSON.stringify(event)}\n`),
};
const entities = { hasIds: true, deletes: true, deliveryTimeoutMs: TIMEOUT_MS };
const idCount = (): number => Math.ceil((machineMs() - plan.startMs) / NEW_ID_MS);
process.send?.("writing");
if (plan.work === "transfers") {
  await new BankClient(actor, TRANSFER_TIMEOUT_MS).run(plan.writerCount);
} else {
  await Promise.all([
    ...Array.from({ length: plan.writerCount }, () => new EntityWriter(actor, entities).run()),
    writeIds(actor, { timeoutMs: TIMEOUT_MS, hasTransactions: true, idCount }),
  ]);
}
process.exit();
