import type { Clock, Random, Timers } from "@stratalog/base";
import type { ServiceName } from "@stratalog/protocol";
import type { MethodRequest, MethodResponse, UnaryName } from "../ports/transport.ts";
import type { LetterRecord } from "./core/copy-batches.ts";

/** A unary call of the gRPC contract. */
export type UnaryCall = {
  [S in ServiceName]: {
    [M in UnaryName<S>]: {
      readonly service: S;
      readonly method: M;
      readonly request: MethodRequest<S, M>;
    };
  }[UnaryName<S>];
}[ServiceName];

/** The offsets [start, end) of a partition. */
export interface LetterSpan {
  readonly partition: number;
  readonly start: number;
  readonly end: number;
}

/** How a redrive reaches its cluster: from the command line by gRPC, from the console by HTTP. */
export interface RedriveCluster {
  /** Makes a call once, at the broker that can answer it. */
  call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
  ): Promise<MethodResponse<S, M>>;
  /** Makes calls one by one, and rejects with the first failure. */
  callInOrder(calls: readonly UnaryCall[]): Promise<void>;
  /** The first records of a span, with none left out. Empty only if the span has no record. */
  read(topic: string, span: LetterSpan): Promise<readonly LetterRecord[]>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Pick<Random, "bytes">;
}
