import { afterPeriod, CodedError, type Timer } from "@stratalog/base";
import { TOMBSTONE_CHECK_LEVEL } from "@stratalog/metadata";
import {
  type ConsumeCredit,
  type ConsumeOpen,
  type ConsumePush as WirePush,
  type ConsumeRequest,
  type ConsumeResponse,
  type ConsumeSubscribe,
  checkCount,
  epochFromWire,
  type Input,
  invalidRequest,
  numberFromWire,
  offsetFromWire,
  toWireError,
} from "@stratalog/protocol";
import { crcOfBlocks } from "@stratalog/record-batch";
import { type ConsumePush, ConsumeSession, type ConsumeSessionLimits } from "@stratalog/services";
import { joinSmallBatches } from "../batch-messages.ts";
import {
  localized,
  type MethodEnvironment,
  type OpenStream,
  type StreamHandler,
} from "./method.ts";
import { readerFor } from "./reader-codecs.ts";

/** Approximate memory of a subscription. */
const SUBSCRIPTION_BYTES = 512;
const HEARTBEAT_MS = 1_000;
const RACK_CHARACTERS_MAX = 255;
const BYTES = { absent: 512 * 1024, min: 1_024, max: 8 * 1024 * 1024 };
const PARTITIONS = { name: "partitions", min: 1, max: 1_000 };
const SUBSCRIPTIONS = { name: "subscriptions", min: 1, max: 10_000 };
const CREDITS = { ...SUBSCRIPTIONS, min: 0 };
/** A subscription's credit changes by at most as much as the stream's, which is a uint32. */
const CREDIT_CHANGE_MAX = 2 ** 32 - 1;

/**
 * One consume stream: the client sends commands and receives pushes, each with the batches or the
 * error of one subscription. The first command, which may set options, creates the session.
 */
export class ConsumeCall implements StreamHandler<ConsumeRequest> {
  readonly #environment: MethodEnvironment;
  readonly #stream: OpenStream<ConsumeResponse>;
  readonly #closed = new AbortController();
  #session: ConsumeSession | undefined;
  #heartbeat: Timer | undefined;

  constructor(environment: MethodEnvironment, stream: OpenStream<ConsumeResponse>) {
    this.#environment = environment;
    this.#stream = stream;
  }

  onMessage(request: ConsumeRequest): void {
    const { open, subscribe, seek, pause, resume, unsubscribe, credit } = request;
    if (open !== undefined) {
      if (this.#session !== undefined) throw invalidRequest("open may only be the first command");
      this.#session = this.#createSession(limitsOf(open), open);
      return;
    }
    this.#session ??= this.#createSession({});
    const session = this.#session;
    if (subscribe !== undefined) this.#subscribe(session, subscribe);
    else if (seek !== undefined) {
      session.seek(seek.subscription, offsetFromWire(seek.offset, "offset"), seek.generation);
    } else if (pause !== undefined) session.pause(checked(pause.subscriptions));
    else if (resume !== undefined) session.resume(checked(resume.subscriptions));
    else if (unsubscribe !== undefined) {
      session.unsubscribe(checked(unsubscribe.subscriptions));
      this.#hold(session);
    } else if (credit !== undefined) grantAll(session, credit);
    else throw invalidRequest("a command of a consume stream is empty");
  }

  onWritable(): void {
    this.#session?.onWritable();
  }

  /** The client has ended its side and cannot ask for more bytes, so the stream ends too. */
  onEnd(): void {
    this.#stream.end();
  }

  onClose(): void {
    this.#closed.abort();
    this.#heartbeat?.cancel();
    this.#session?.close();
  }

  #subscribe(session: ConsumeSession, subscribe: ConsumeSubscribe): void {
    subscribeAll(session, subscribe);
    if (subscribe.partitions.some(({ rack }) => rack !== "")) this.#sendHeartbeats(session);
    if (this.#hold(session)) return;
    throw new CodedError(
      "THROTTLED",
      "this connection has too many subscriptions; use another one",
    );
  }

  /** No election tells a client that a follower is down, so a follower shows that it is up. */
  #sendHeartbeats(session: ConsumeSession): void {
    this.#heartbeat ??= afterPeriod(this.#environment.timers, HEARTBEAT_MS, () => {
      this.#heartbeat = undefined;
      if (!session.readsFollower) return;
      this.#sendHeartbeats(session);
      if (this.#stream.isWritable) this.#stream.write({ heartbeat: true });
    });
  }

  /** Charges the subscriptions' memory to the stream. Returns false when there is no room. */
  #hold(session: ConsumeSession): boolean {
    return this.#stream.setHeldBytes(session.heldCount * SUBSCRIPTION_BYTES);
  }

  #createSession(
    limits: Partial<ConsumeSessionLimits>,
    open: Partial<ConsumeOpen> = {},
  ): ConsumeSession {
    const stream = this.#stream;
    const { services, timers } = this.#environment;
    const readPartition = readerFor(services, open, this.#closed.signal);
    const mayJoin = open.joinedBatches === true;
    return new ConsumeSession({
      finder: services.finder,
      access: services.access,
      quotas: services.quotas,
      metrics: services.metrics,
      principal: stream.principal,
      timers,
      limits,
      isUncommitted: open.uncommitted ?? false,
      ...(readPartition === undefined ? {} : { readPartition }),
      stream: {
        get isWritable() {
          return stream.isWritable;
        },
        mayJoin,
        send: (pushes) => {
          const message = { pushes: pushes.map((push) => this.#encode(push, mayJoin)) };
          stream.write(message, () => releaseAll(pushes));
          const session = this.#session;
          // An ended subscription stops counting once its last push is sent.
          if (session !== undefined && pushes.some(isLastPush)) this.#hold(session);
        },
      },
    });
  }

  #encode(push: ConsumePush, mayJoin: boolean): Input<WirePush> {
    const { id: subscription, generation } = push;
    if ("error" in push) {
      const error = toWireError(localized(this.#environment, push.error));
      return { subscription, generation, error };
    }
    const { batches, nextOffset, abortedCount, bounds, readReplica, partitionCount } = push;
    const openTransaction = bounds.oldestOpen;
    const { featureLevel } = this.#environment.services.metadata.image;
    return {
      subscription,
      generation,
      batches: mayJoin ? joinSmallBatches(batches) : batches,
      blocks: push.blocks,
      plainBytes: push.plainBytes,
      blocksCrc: push.blocks && crcOfBlocks(push.blocks),
      nextOffset,
      abortedCount,
      openTransaction,
      readReplica,
      partitionCount,
      ...bounds,
      agreedCleanOffset:
        featureLevel >= TOMBSTONE_CHECK_LEVEL ? bounds.agreedCleanOffset : undefined,
    };
  }
}

function isLastPush(push: ConsumePush): boolean {
  return "error" in push || push.readReplica !== undefined;
}

function releaseAll(pushes: readonly ConsumePush[]): void {
  for (const push of pushes) if ("release" in push) push.release?.();
}

function limitsOf(open: ConsumeOpen): Partial<ConsumeSessionLimits> {
  return {
    messageBytes: numberFromWire(open.maxMessageBytes, { ...BYTES, name: "max_message_bytes" }),
    partitionBytes: numberFromWire(open.maxPartitionBytes, {
      ...BYTES,
      name: "max_partition_bytes",
    }),
  };
}

function subscribeAll(session: ConsumeSession, { partitions }: ConsumeSubscribe): void {
  checkCount(partitions, PARTITIONS);
  for (const wire of partitions) {
    const leaderEpoch = epochFromWire(wire.leaderEpoch, "leader_epoch");
    session.subscribe({
      id: wire.subscription,
      topic: wire.topic,
      partition: wire.partition,
      topicId: wire.topicId,
      readerChecks: wire.readerChecks,
      readsBlocks: wire.readsBlocks,
      rack: rackFromWire(wire.rack),
      times: wire.times ?? undefined,
      creditBytes: wire.creditBytes === 0 ? undefined : wire.creditBytes,
      offset: offsetFromWire(wire.offset, "offset"),
      ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
    });
  }
}

function grantAll(session: ConsumeSession, credit: ConsumeCredit): void {
  checkCount(credit.subscriptions, CREDITS);
  for (const { subscription, bytes } of credit.subscriptions) {
    if (Math.abs(bytes) > CREDIT_CHANGE_MAX) {
      throw invalidRequest(
        `the credit of subscription ${subscription} changes by ${bytes} bytes; ` +
          `it may change by -${CREDIT_CHANGE_MAX} to ${CREDIT_CHANGE_MAX}`,
      );
    }
    session.grantTo(subscription, bytes);
  }
  session.grant(credit.bytes);
}

function rackFromWire(rack: string): string | undefined {
  if (rack.length <= RACK_CHARACTERS_MAX) return rack === "" ? undefined : rack;
  throw invalidRequest(`rack has ${rack.length} characters; it may have ${RACK_CHARACTERS_MAX}`);
}

function checked(ids: readonly number[]): readonly number[] {
  checkCount(ids, SUBSCRIPTIONS);
  return ids;
}
