import { describeConfigsApi, type RequestOf, type ResponseTo } from "@stratalog/kafka-protocol";
import { ALL_BROKERS } from "@stratalog/metadata";
import type { SettingsOwner, StoredSettingDetails } from "@stratalog/services";
import { addressOn } from "../../leader-address.ts";
import { distinct } from "../distinct.ts";
import { type KafkaCall, kafkaHandler, type KafkaHandler } from "../handler.ts";
import type { KafkaSettings } from "../kafka-settings.ts";
import { kafkaBrokerSettings } from "./broker-settings.ts";
import { DONE, failure } from "./resource-calls.ts";
import { ownerOf, RESOURCE, SOURCE, STORED_SOURCE, synonymsOf, TYPE } from "./setting-codes.ts";

type Request = RequestOf<typeof describeConfigsApi>;
type Resource = Request["resources"][number];
type Setting = ResponseTo<typeof describeConfigsApi>["results"][number]["configs"][number];

interface Context {
  readonly request: Request;
  readonly settings: KafkaSettings;
  readonly call: KafkaCall;
}

/** Describes the settings of topics, of groups and of this broker. */
export function describeConfigsHandler(settings: KafkaSettings): KafkaHandler {
  return kafkaHandler(describeConfigsApi, "describeTopic", (request, call) => ({
    results: distinct(request.resources, keyOf).map((resource) => {
      const { resourceType, resourceName, configurationKeys } = resource;
      const asked = { resourceType, resourceName };
      try {
        const all = settingsOf(resource, { request, settings, call });
        // An empty list asks for all settings, as null does.
        const wanted = new Set(configurationKeys);
        const configs = wanted.size === 0 ? all : all.filter(({ name }) => wanted.has(name));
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

function settingsOf(resource: Resource, context: Context): readonly Setting[] {
  if (resource.resourceType === RESOURCE.topic)
    return topicSettings(resource.resourceName, context);
  const whose = ownerOf(resource);
  const stored = storedSettings(whose, context);
  if (whose.owner === "group" || whose.name === ALL_BROKERS) return stored;
  return [...configuredSettings(Number(whose.name), context), ...stored];
}

function topicSettings(topic: string, { request, call }: Context): readonly Setting[] {
  return call.services.topicConfig.describe(topic, call).map((setting) => {
    const [{ value, source }] = setting.values;
    return {
      ...describedSetting(setting, request),
      value,
      configSource: SOURCE[source],
      synonyms: request.includeSynonyms ? synonymsOf(setting) : [],
    };
  });
}

function storedSettings(whose: SettingsOwner, { request, call }: Context): readonly Setting[] {
  return call.services.settings.describe(whose, call).map((setting) => {
    const [first] = setting.values;
    const synonyms = setting.values.map(({ value, source }) => {
      const isInherited = whose.owner === "group" && source !== "group";
      const name = isInherited ? `group.${setting.name}` : setting.name;
      return { name, value, source: STORED_SOURCE[source] };
    });
    return {
      ...describedSetting(setting, request),
      value: first.value,
      configSource: STORED_SOURCE[first.source],
      synonyms: request.includeSynonyms ? synonyms : [],
    };
  });
}

function describedSetting(
  { name, type, meaning }: Omit<StoredSettingDetails, "values">,
  { includeDocumentation }: Request,
) {
  const documentation = includeDocumentation ? meaning : null;
  return { name, readOnly: false, isSensitive: false, configType: TYPE[type], documentation };
}

/** The settings that this broker has read at its start. */
function configuredSettings(id: number, { request, settings, call }: Context): readonly Setting[] {
  const { broker, metadata, brokerId } = call.services;
  const own = broker.settings(id, call);
  const listener = addressOn(metadata.image.brokers.get(brokerId), call.listener);
  return kafkaBrokerSettings(own, settings, listener).map(({ name, value, isChanged }) => {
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
