import { CodedError } from "@stratalog/base";
import { describeConfigsApi, type RequestOf, type ResponseTo } from "@stratalog/kafka-protocol";
import { distinct } from "../distinct.ts";
import { type KafkaCall, kafkaHandler, type KafkaHandler } from "../handler.ts";
import type { KafkaSettings } from "../handlers.ts";
import { kafkaBrokerSettings } from "./broker-settings.ts";
import { DONE, failure } from "./resource-calls.ts";
import { RESOURCE, SOURCE, synonymsOf, TYPE } from "./setting-codes.ts";

type Request = RequestOf<typeof describeConfigsApi>;
type Resource = Request["resources"][number];
type Setting = ResponseTo<typeof describeConfigsApi>["results"][number]["configs"][number];

/** Describes the settings of topics and of this broker. Called by `adminHandlers`. */
export function describeConfigsHandler(settings: KafkaSettings): KafkaHandler {
  return kafkaHandler(describeConfigsApi, "describeTopic", (request, call) => ({
    results: distinct(request.resources, keyOf).map((resource) => {
      const { resourceType, resourceName, configurationKeys } = resource;
      const asked = { resourceType, resourceName };
      try {
        const configs = settingsOf(resource, { request, settings, call }).filter(({ name }) => {
          return configurationKeys === null || configurationKeys.includes(name);
        });
        return { ...asked, ...DONE, configs };
      } catch (error) {
        return { ...asked, ...failure(error, call), configs: [] };
      }
    }),
  }));
}

function keyOf({ resourceType, resourceName, configurationKeys }: Resource): string {
  return JSON.stringify([resourceType, resourceName, configurationKeys]);
}

function settingsOf(
  { resourceType, resourceName }: Resource,
  context: {
    readonly request: Request;
    readonly settings: KafkaSettings;
    readonly call: KafkaCall;
  },
): readonly Setting[] {
  const { request, settings, call } = context;
  switch (resourceType) {
    case RESOURCE.topic:
      return call.services.topicConfig.describe(resourceName, call).map((setting) => {
        const [{ value, source }] = setting.values;
        return {
          name: setting.name,
          value,
          readOnly: false,
          configSource: SOURCE[source],
          isSensitive: false,
          synonyms: request.includeSynonyms ? synonymsOf(setting) : [],
          configType: TYPE[setting.type],
          documentation: request.includeDocumentation ? setting.meaning : null,
        };
      });
    case RESOURCE.broker: {
      // An empty name asks for Kafka's cluster-wide broker defaults, which do not exist here.
      if (resourceName === "") return [];
      const own = call.services.broker.settings(Number(resourceName), call);
      return kafkaBrokerSettings(own, settings).map(({ name, value, isChanged }) => {
        const source = isChanged ? SOURCE.broker : SOURCE.default;
        return {
          name,
          value,
          readOnly: true,
          configSource: source,
          isSensitive: false,
          synonyms: request.includeSynonyms ? [{ name, value, source }] : [],
          configType: TYPE.text,
          documentation: null,
        };
      });
    }
    default:
      throw new CodedError("INVALID_REQUEST", `resources of type ${resourceType} have no settings`);
  }
}
