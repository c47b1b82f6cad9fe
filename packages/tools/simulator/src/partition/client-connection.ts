import { CodedError, type Random } from "@stratalog/base";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import type { PartitionMember } from "./partition-process.ts";

/** A client's result for a batch that it sent. */
export type ProduceAnswer =
  | { readonly ok: true; readonly baseOffset: number }
  | { readonly ok: false; readonly error: CodedError };

const LATENCY_MS = 1;
/** The broker times out first, so that it can report what it knows. */
const BROKER_TIMEOUT_MS = 1500;
const CLIENT_TIMEOUT_MS = 2500;

/**
 * A client's connection to a broker; it does not outlive the broker's process. Requests arrive in
 * order. The connection breaks as a whole, and then the client does not learn the results of its
 * pending requests.
 */
export class ClientConnection {
  readonly #kernel: SimKernel;
  readonly #random: Random;
  readonly #member: PartitionMember;
  readonly #runNumber: number;
  readonly #waiting = new Set<(answer: ProduceAnswer) => void>();
  #isBroken = false;

  constructor(kernel: SimKernel, random: Random, member: PartitionMember) {
    this.#kernel = kernel;
    this.#random = random;
    this.#member = member;
    this.#runNumber = member.node.runNumber;
  }

  /** Whether the connection accepts new requests. */
  get isOpen(): boolean {
    return !this.#isBroken && this.#member.node.runNumber === this.#runNumber;
  }

  /** Sends a batch. The broker owns it afterwards. */
  produce(batch: Uint8Array, onAnswer: (answer: ProduceAnswer) => void): void {
    const settle = (answer: ProduceAnswer): void => {
      if (this.#waiting.delete(settle)) onAnswer(answer);
    };
    this.#waiting.add(settle);
    this.#travel(() => {
      // A broker may still read what it received before the connection broke.
      if (this.#isBroken && this.#random.below(2) === 0) return;
      this.#arrive(batch, (answer) => this.#travel(() => settle(answer)));
    });
    this.#kernel.schedule(CLIENT_TIMEOUT_MS, () => {
      if (this.#waiting.has(settle)) this.break();
    });
  }

  break(): void {
    this.#isBroken = true;
    const error = new CodedError("REQUEST_TIMED_OUT", "the connection broke");
    for (const settle of this.#waiting) settle({ ok: false, error });
  }

  #travel(arrive: () => void): void {
    this.#kernel.schedule(LATENCY_MS, arrive, { order: "first" });
  }

  #arrive(batch: Uint8Array, answer: (answer: ProduceAnswer) => void): void {
    if (!this.#isBrokerAlive) return;
    this.#member.node.scheduleNow(() => {
      const { process, isStopping } = this.#member;
      if (process?.replica === undefined || isStopping) {
        answer({ ok: false, error: new CodedError("NOT_LEADER", "the broker does not serve") });
        return;
      }
      process.replica.produce({ batch, acks: "all", timeoutMs: BROKER_TIMEOUT_MS }).then(
        ({ baseOffset }) => {
          if (this.#isBrokerAlive) answer({ ok: true, baseOffset });
        },
        (error: unknown) => {
          if (this.#isBrokerAlive) answer({ ok: false, error: CodedError.from(error) });
        },
      );
    });
  }

  get #isBrokerAlive(): boolean {
    const { runNumber, state } = this.#member.node;
    return runNumber === this.#runNumber && state !== "down";
  }
}
