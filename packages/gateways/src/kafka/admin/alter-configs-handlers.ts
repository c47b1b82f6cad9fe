import { CodedError } from "@stratalog/base";
import { alterConfigsApi, incrementalAlterConfigsApi } from "@stratalog/kafka-protocol";
import type { SettingEdit } from "@stratalog/services";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { answerEach, failure, type PartOutcome, outcomeOf } from "./resource-calls.ts";
import { RESOURCE } from "./setting-codes.ts";

/** A resource whose settings are changed. */
interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** Kinds of edits by their numbers. */
const EDITS: readonly SettingEdit["kind"][] = ["set", "reset", "append", "subtract"];

/** Replaces all settings of topics. Used by `adminHandlers`. */
export const alterConfigsHandler = kafkaHandler(
  alterConfigsApi,
  "alterTopic",
  async (request, call) => ({
    responses: await changeEach(request.resources, call, ({ resourceName, configs }) => {
      const set = configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value]]));
      const config = Object.fromEntries(set);
      const replacement = { name: resourceName, config, isDryRun: request.validateOnly };
      return call.services.topicConfig.replace(replacement, call);
    }),
  }),
);

/** Changes some settings of topics. Used by `adminHandlers`. */
export const incrementalAlterConfigsHandler = kafkaHandler(
  incrementalAlterConfigsApi,
  "alterTopic",
  async (request, call) => ({
    responses: await changeEach(request.resources, call, ({ resourceName, configs }) => {
      const edits = configs.map(({ name, value, configOperation }) => {
        const kind = EDITS[configOperation];
        if (kind !== undefined) return { name, value, kind };
        throw new CodedError("INVALID_REQUEST", `there is no change ${configOperation}`);
      });
      const change = { name: resourceName, edits, isDryRun: request.validateOnly };
      return call.services.topicConfig.edit(change, call);
    }),
  }),
);

function changeEach<R extends Resource>(
  resources: readonly R[],
  call: KafkaCall,
  change: (resource: R) => Promise<void>,
): Promise<readonly (Resource & PartOutcome)[]> {
  const answerTo = (
    { resourceType, resourceName }: R,
    outcome: PartOutcome,
  ): Resource & PartOutcome => {
    return { resourceType, resourceName, ...outcome };
  };
  return answerEach(resources, {
    key: ({ resourceType, resourceName }) => `resource ${resourceType} ${resourceName}`,
    refuse: (resource, error) => answerTo(resource, failure(error, call)),
    answer: async (resource) => {
      const changed = async (): Promise<void> => {
        checkChangeable(resource);
        await change(resource);
      };
      return answerTo(resource, await outcomeOf(changed(), call));
    },
  });
}

function checkChangeable({ resourceType }: Resource): void {
  if (resourceType === RESOURCE.topic) return;
  throw new CodedError(
    "INVALID_REQUEST",
    resourceType === RESOURCE.broker
      ? "a broker takes its settings from its configuration file and environment, at its start"
      : `resources of type ${resourceType} have no settings`,
  );
}
