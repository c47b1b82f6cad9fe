import { CodedError, isError } from "@stratalog/base";
import { awaitClose, type RunningCode } from "../connection/await-close.ts";
import type { Cluster } from "../connection/cluster.ts";
import {
  type Closable,
  type Closing,
  closeChecked,
  timeAfterDrain,
} from "../connection/shutdown.ts";
import { errorFields } from "../core/error-chain.ts";
import { publicResult } from "../core/public-result.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import { drainTimeOf } from "../runtime/core/close-times.ts";
import { Scope } from "../runtime/scope.ts";
import { MemberLoop } from "./member-loop.ts";
import { OrderedLoop } from "./ordered-loop.ts";
import { checkProjection, type ProjectOptions } from "./project-options.ts";
import { withRestoreAdvice } from "./projection-errors.ts";
import type { ProjectionLoop } from "./projection-loop.ts";

/** Without a `timeoutMs`, the time for the last commit and for leaving the group. */
const LEAVE_MS = 5_000;

/** The value of {@link Projection.status}. */
export interface ProjectionStatus {
  /** It is "retrying" while the store or `apply` fails. The other states are a consumer's. */
  readonly state: "connecting" | "running" | "retrying" | "disconnected" | "closed";
  /** Why it is not running. The error of the store or of `apply` is the `cause`. */
  readonly error: Error | undefined;
}

/** Keeps a read model in a database up to date. Created by {@link Stratalog.project}. */
export interface Projection extends AsyncDisposable {
  /** Resolves when the projection has closed. Rejects, and logs the error, if it cannot continue. */
  readonly finished: Promise<void>;
  /** The state at this moment, for a readiness probe. Reading it calls no broker or database. */
  readonly status: ProjectionStatus;
  /**
   * Stops the projection and leaves its group. A running transaction gets 25 seconds, or all but
   * the last second of `timeoutMs`. After that it is rolled back.
   */
  close(options?: { readonly timeoutMs?: number }): Promise<void>;
}

/** A projection from its start to its close. */
export class RunningProjection<Key, Value> implements Projection, Closable {
  readonly finished: Promise<void>;
  readonly started: Promise<void>;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #loop: ProjectionLoop;
  readonly #running: Promise<void>;
  #closing: Closing | undefined;
  #failure: Error | undefined;

  constructor(cluster: Cluster, options: ProjectOptions<unknown, Key, Value>) {
    const { group, orderBy, signal } = options;
    const { logger, timers } = cluster.environment;
    checkProjection(options);
    const scope = new Scope("projection", timers, cluster.scope);
    this.#cluster = cluster;
    this.#scope = scope;
    this.#loop = new (orderBy === "time" ? OrderedLoop : MemberLoop)(cluster, scope, options);
    const { reading, started } = this.#loop;
    this.#running = this.#loop.run().catch((thrown: unknown) => {
      if (reading.isClosed) return;
      const error = withRestoreAdvice(isError(thrown) ? thrown : CodedError.from(thrown));
      this.#failure = error;
      logger.error(
        { group, ...errorFields(error) },
        `projection ${group} has stopped: ${error.message}`,
      );
      this.#close(undefined);
    });
    if (signal) scope.onClose(onAbort(signal, () => void this.#close(undefined)));
    this.finished = scope.closed.then(() => this.#failure && Promise.reject(this.#failure));
    // The race also handles a rejection of `finished`, which the application need not await.
    const ended = this.finished.then(() => scope.check());
    this.started = cluster.scope.race(Promise.race([started.promise, ended]), signal);
  }

  get status(): ProjectionStatus {
    const { reading, retried } = this.#loop;
    if (reading.isClosed) return publicResult({ state: "closed", error: this.#failure });
    if (retried) return publicResult({ state: "retrying", error: retried });
    return publicResult({ ...this.#loop.connection }) as ProjectionStatus;
  }

  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return closeChecked(options, (timeoutMs) =>
      awaitClose(this.#cluster, this, { closed: this.#close(timeoutMs).closed, timeoutMs }),
    );
  }

  running(): readonly RunningCode[] {
    return [this.#loop.running];
  }

  /** Each transaction has stored its own position. */
  async storeDone(): Promise<void> {}

  drain(timeoutMs: number | undefined): Promise<void> {
    return this.#close(timeoutMs).drained;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** A further close with a `timeoutMs` runs beside the first, and the earlier deadline counts. */
  #close(timeoutMs: number | undefined): Closing {
    if (this.#closing !== undefined && timeoutMs === undefined) return this.#closing;
    const leftMs = timeAfterDrain(this.#cluster, timeoutMs, LEAVE_MS);
    const scope = this.#scope;
    const loop = this.#loop;
    loop.reading.close();
    const drained = scope.waitFor(this.#running, drainTimeOf(timeoutMs)).then(() => loop.abort());
    const first = this.#closing;
    const closed = drained
      .then(() => scope.waitFor(first?.closed ?? loop.leave(leftMs()), leftMs()))
      .then(() => scope.close());
    this.#closing = { drained, closed };
    return this.#closing;
  }
}
