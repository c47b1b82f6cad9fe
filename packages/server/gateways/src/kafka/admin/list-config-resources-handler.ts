import { KAFKA_ERRORS, listConfigResourcesApi } from "@stratalog/kafka-protocol";
import { topicsByName } from "@stratalog/metadata";
import { isInternal } from "@stratalog/services";
import { type KafkaCall, kafkaHandler } from "../handler.ts";
import { failure } from "./resource-calls.ts";
import { type ConfigResource, RESOURCE } from "./setting-codes.ts";

/**
 * Lists topics, brokers and the groups that have settings. `kafka-configs` asks this before it
 * describes a group that has neither members nor offsets.
 */
export const listConfigResourcesHandler = kafkaHandler(
  listConfigResourcesApi,
  "describeCluster",
  ({ resourceTypes }, call) => {
    const wanted = new Set(resourceTypes.length === 0 ? Object.values(RESOURCE) : resourceTypes);
    try {
      call.services.access.demand(call.principal, "describeCluster");
      const configResources = visibleResources(call).filter((one) => wanted.has(one.resourceType));
      return { errorCode: KAFKA_ERRORS.NONE, configResources };
    } catch (error) {
      return { errorCode: failure(error, call).errorCode, configResources: [] };
    }
  },
);

function visibleResources({ services, principal }: KafkaCall): readonly ConfigResource[] {
  const { access, metadata } = services;
  const topics = topicsByName(metadata.image)
    .filter((topic) => !isInternal(topic) && access.allows(principal, "describeTopic", topic.name))
    .map(({ name }) => name);
  const groups = [...metadata.image.settings.group.keys()].filter((name) => {
    return access.allows(principal, "describeGroup", name);
  });
  const ofType = (resourceType: number, names: readonly string[]) =>
    names.map((resourceName) => ({ resourceType, resourceName }));
  return [
    ...ofType(RESOURCE.topic, topics),
    ...ofType(RESOURCE.broker, [...metadata.image.brokers.keys()].map(String)),
    ...ofType(RESOURCE.group, groups.toSorted()),
  ];
}
