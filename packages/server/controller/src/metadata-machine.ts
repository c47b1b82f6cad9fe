import type { Clock, Random } from "@stratalog/base";
import {
  type ControllerCommand,
  type ControllerResponse,
  emptyImage,
  handleControllerCommand,
  metadataFormat,
  type MetadataImage,
  type MetadataRecord,
  replayMetadata,
} from "@stratalog/metadata";
import type { ReplicatedStateMachine, StateMachineDefinition } from "@stratalog/state-machine";
import { ProducerIdSkips } from "./producer-id-skips.ts";

/** The controller's state machine: the cluster's metadata. */
export const metadataMachine: StateMachineDefinition<
  MetadataImage,
  ControllerCommand,
  MetadataRecord,
  ControllerResponse
> = {
  name: "controller",
  initialState: emptyImage,
  handle: handleControllerCommand,
  replay: replayMetadata,
  ...metadataFormat,
};

/** The machine of a replica that may lead: it gives no producer id twice, even after a restore. */
export function leadingMetadataMachine(options: {
  readonly clock: Clock;
  readonly random: Random;
  readonly topicTimeMs?: () => number;
}): typeof metadataMachine {
  const skips = new ProducerIdSkips(options);
  const firstProducerId = (counter: number): number => skips.firstId(counter);
  return {
    ...metadataMachine,
    handle: (image, command, context) => {
      const nowMs = options.topicTimeMs?.() ?? context.nowMs;
      return handleControllerCommand(image, command, { ...context, nowMs, firstProducerId });
    },
  };
}

/** One replica of the controller's state machine. */
export type ControllerReplica = ReplicatedStateMachine<
  MetadataImage,
  ControllerCommand,
  MetadataRecord,
  ControllerResponse
>;
