import type { MemberId } from "@stratalog/base";
import { must } from "@stratalog/simulator";
import type { GroupOffset, WriterEnd, WriterRequest } from "@stratalog/services";
import type { BatchRequest } from "@stratalog/services/testing";
import { CALL } from "../changing-cluster.ts";
import type { ClientProcess } from "../runner/client-process.ts";
import { TIMEOUT_MS } from "./transaction-plan.ts";

/** Kafka's id of a committer outside the group. A branded id can only be made by a cast. */
const NO_MEMBER = "" as MemberId;

type Instance = Pick<WriterRequest, "producerId" | "epoch">;

/**
 * The requests of Kafka's second protocol (KIP-890), as its gateway passes them on: a write adds its
 * participant, and an end raises the epoch. None of them names the transaction's number.
 */
export class SecondProtocol {
  readonly #process: ClientProcess;

  constructor(process: ClientProcess) {
    this.#process = process;
  }

  /** Resolves with the batch's offset. */
  async append(append: Pick<BatchRequest, "topic" | "partition" | "batch">): Promise<number> {
    const { world, name: joinsAs } = this.#process;
    const request = { ...append, joinsAs, acks: "all", timeoutMs: TIMEOUT_MS } as const;
    const { baseOffset } = await this.#process.askServices(`${append.topic}/${append.partition}`, {
      step: "batch",
      // The broker owns the bytes of each attempt.
      work: ({ produce }) =>
        produce.append({ ...request, batch: append.batch.slice() }, CALL.principal),
    });
    world.coverage.add("second protocol: batch");
    return baseOffset;
  }

  async commitOffset(instance: Instance, offset: Omit<GroupOffset, "metadata">): Promise<void> {
    const commit = {
      groupId: this.#process.name,
      committer: { memberId: NO_MEMBER, generation: -1 },
      offsets: [{ ...offset, metadata: "" }],
      transaction: { ...this.#writerOf(instance), joins: true },
    };
    const [outcome] = await this.#process.askServices("group", {
      step: "commitTransactionOffsets",
      work: ({ transactions }) => transactions.commitEach(commit, CALL),
    });
    must(outcome?.refusal === undefined, `an offset is refused with ${outcome?.refusal}`);
    this.#process.world.coverage.add("second protocol: offset");
  }

  /** Resolves with the instance for the next transaction. */
  async end(
    instance: Instance,
    outcome: WriterEnd["outcome"],
    attemptsMax?: number,
  ): Promise<Instance> {
    const request = { ...this.#writerOf(instance), outcome, raisesEpoch: true };
    const next = await this.#process.askServices(
      "coordinator",
      { step: "endTransaction", work: ({ transactions }) => transactions.end(request, CALL) },
      attemptsMax,
    );
    this.#process.world.coverage.add(`second protocol: ${outcome}`);
    const { producerId, epoch } = next ?? instance;
    return { producerId, epoch };
  }

  #writerOf({ producerId, epoch }: Instance): WriterRequest {
    return { transactionalId: this.#process.name, producerId, epoch };
  }
}
