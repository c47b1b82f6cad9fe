import type { Deserializer } from "../core/serdes/serde.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import type { HandlerRunOptions } from "../groups/handler-run.ts";
import { isolateCalls } from "../handlers/isolate-calls.ts";
import { Scope } from "../runtime/scope.ts";
import type { GroupsInFront } from "./core/groups-in-front.ts";
import { DeadlineClock } from "./deadline-clock.ts";
import { DeadlineWatch } from "./deadline-watch.ts";
import { ExpiryCalls, type OnExpiry } from "./expiry-calls.ts";
import { ExpiryRunner, type ExpirySink } from "./expiry-runner.ts";
import { FrontWait } from "./front-wait.ts";
import type { OutputEncoder } from "./output-encoder.ts";
import { type LoadListener, OwnedStates } from "./owned-states.ts";
import { StateCommits } from "./state-commits.ts";
import type { StatesContext } from "./state-partition.ts";
import { StatefulHandler } from "./stateful-handler.ts";
import { StatesMemory } from "./states-memory.ts";
import { statesSerde, statesSettings, type TransformStatesOptions } from "./states-options.ts";
import { prepareStatesTopic } from "./states-preparation.ts";
import type { TransformHandler } from "./transform-handler.ts";

/** What a transform with states has beside the parts of every transform. */
export interface StateParts {
  /** Closing it ends the loads and drops the states. */
  readonly scope: Scope;
  readonly owned: OwnedStates;
  readonly records: StatefulHandler;
  readonly commits: StateCommits;
  readonly front: FrontWait;
  /** Called before the member joins its group. */
  prepare(): Promise<void>;
  /** Made once the transform exists, which takes the results of expiries. */
  newWatch(sink: ExpirySink): DeadlineWatch;
}

interface StatesDependencies extends LoadListener {
  readonly run: Omit<HandlerRunOptions<unknown, unknown>, "handler">;
  readonly consumer: ConsumerSettings;
  readonly group: string;
  readonly keySerde: Deserializer<unknown> | undefined;
  readonly onExpiry: OnExpiry | undefined;
  readonly inFront: GroupsInFront;
  readonly handler: TransformHandler;
  readonly encoder: OutputEncoder;
  readonly flush: () => Promise<void>;
}

/** Throws INVALID_CONFIG. */
export function newStates(options: TransformStatesOptions, deps: StatesDependencies): StateParts {
  const { run, consumer, group, inFront, handler, encoder, flush } = deps;
  const { cluster, table, settings } = run;
  const given = statesSettings(options, consumer, settings);
  const scope = new Scope("consumer", cluster.environment.timers, run.scope);
  const clock = new DeadlineClock(cluster);
  const memory = new StatesMemory(cluster, given.topic);
  const context: StatesContext = {
    ...given,
    cluster,
    scope,
    table,
    group,
    inFront,
    clock,
    memory,
    flush,
  };
  const serde = statesSerde(options);
  const owned = new OwnedStates(context, deps);
  const onExpiry = deps.onExpiry && isolateCalls(deps.onExpiry);
  const keys = { serde: deps.keySerde, topic: given.inputTopics[0] ?? "" };
  const expiries = new ExpiryCalls({ onExpiry, keys, serde, encoder });
  const front = new FrontWait(context);
  return {
    scope,
    owned,
    records: new StatefulHandler({ context, owned, serde, handler, expiries }),
    commits: new StateCommits(owned, context, onExpiry !== undefined),
    front,
    prepare: () => prepareStatesTopic(cluster, context, scope.signal),
    newWatch: (sink) => {
      const { yielder } = run.source;
      const runner = new ExpiryRunner({ context, owned, expiries, sink, settings, yielder });
      return new DeadlineWatch({ context, owned, front, runner });
    },
  };
}
