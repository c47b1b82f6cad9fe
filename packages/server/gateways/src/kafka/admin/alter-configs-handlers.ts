import { CodedError } from "@stratalog/base";
import { alterConfigsApi, incrementalAlterConfigsApi } from "@stratalog/kafka-protocol";
import type { SettingEdit } from "@stratalog/services";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { answerEach, failure, type PartOutcome, outcomeOf } from "./resource-calls.ts";
import { ownerOf, type ConfigResource, RESOURCE } from "./setting-codes.ts";

/** Kinds of edits by their numbers. */
const EDITS: readonly SettingEdit["kind"][] = ["set", "reset", "append", "subtract"];

/** Replaces Kafka's settings of topics, groups or brokers. */
export const alterConfigsHandler = kafkaHandler(
  alterConfigsApi,
  "alterTopic",
  async ({ resources, validateOnly: isDryRun }, call) => ({
    responses: await changeEach(resources, call, (resource) => {
      const { topicConfig, settings } = call.services;
      // Kafka refuses null here. Clients send it for a setting that is to have its default.
      if (resource.resourceType === RESOURCE.topic) {
        const config = Object.fromEntries(resource.configs.map(({ name, value }) => [name, value]));
        return topicConfig.replace({ name: resource.resourceName, config, isDryRun }, call);
      }
      const edits = resource.configs.flatMap(({ name, value }) => {
        return value === null ? [] : [{ name, value, kind: "set" as const }];
      });
      return settings.change({ ...ownerOf(resource), edits, replacesAll: true, isDryRun }, call);
    }),
  }),
);

/** Changes some settings of topics, groups or brokers. */
export const incrementalAlterConfigsHandler = kafkaHandler(
  incrementalAlterConfigsApi,
  "alterTopic",
  async ({ resources, validateOnly: isDryRun }, call) => ({
    responses: await changeEach(resources, call, (resource) => {
      const { topicConfig, settings } = call.services;
      const edits = resource.configs.map(({ name, value, configOperation }) => {
        const kind = EDITS[configOperation];
        if (kind !== undefined) return { name, value, kind };
        throw new CodedError(
          "INVALID_REQUEST",
          `there is no configuration operation ${configOperation}`,
        );
      });
      return resource.resourceType === RESOURCE.topic
        ? topicConfig.edit({ name: resource.resourceName, edits, isDryRun }, call)
        : settings.change({ ...ownerOf(resource), edits, replacesAll: false, isDryRun }, call);
    }),
  }),
);

function changeEach<R extends ConfigResource>(
  resources: readonly R[],
  call: KafkaCall,
  change: (resource: R) => Promise<void>,
): Promise<readonly (ConfigResource & PartOutcome)[]> {
  const answerTo = (
    { resourceType, resourceName }: R,
    outcome: PartOutcome,
  ): ConfigResource & PartOutcome => {
    return { resourceType, resourceName, ...outcome };
  };
  return answerEach(resources, {
    key: ({ resourceType, resourceName }) => `resource ${resourceType} ${resourceName}`,
    refuse: (resource, error) => answerTo(resource, failure(error, call)),
    answer: async (resource) => {
      const changed = async (): Promise<void> => {
        if (resource.resourceType === RESOURCE.topic && resource.resourceName === "") {
          throw new CodedError(
            "INVALID_REQUEST",
            "name a topic: the brokers' settings are the defaults",
          );
        }
        await change(resource);
      };
      return answerTo(resource, await outcomeOf(changed(), call));
    },
  });
}
