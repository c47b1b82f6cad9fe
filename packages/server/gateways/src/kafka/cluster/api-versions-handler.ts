import { apiVersionsApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import type { KafkaHandler } from "../handler.ts";

/** Software names and versions as Kafka allows them. */
const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;
/** The features of Kafka that the cluster has. */
const FEATURES = [
  { name: "share.version", version: 1 },
  { name: "transaction.version", version: 2 },
];

/** Lists the served APIs. */
export function apiVersionsHandler(others: readonly KafkaHandler[]): KafkaHandler {
  const self: KafkaHandler = {
    api: apiVersionsApi,
    operation: "connect",
    answersAnyVersion: true,
    handle: async (reader, { version, client, services }) => {
      client.hasAskedVersions = true;
      if (!apiVersionsApi.serves(version)) {
        // The client then asks again in a version of the list.
        const response = { errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION, apiKeys };
        return (writer) => apiVersionsApi.writeResponse(writer, 0, response);
      }
      const request = apiVersionsApi.readRequest(reader, version);
      const { clientSoftwareName: name, clientSoftwareVersion: software } = request;
      // Requests name the client's software from version 3 on.
      const isValid = version < 3 || (SOFTWARE.test(name) && SOFTWARE.test(software));
      if (isValid && version >= 3) client.software = { name, version: software };
      const { featureLevel } = services.metadata.image;
      const response = isValid
        ? { errorCode: KAFKA_ERRORS.NONE, apiKeys, ...featuresAt(featureLevel) }
        : { errorCode: KAFKA_ERRORS.INVALID_REQUEST, apiKeys: [] };
      return (writer) => apiVersionsApi.writeResponse(writer, version, response);
    },
  };
  const apiKeys = [self, ...others]
    .map(({ api, listedSince }) => {
      const [minVersion, maxVersion] = api.versions;
      return { apiKey: api.key, minVersion: listedSince ?? minVersion, maxVersion };
    })
    .toSorted((a, b) => a.apiKey - b.apiKey);
  return self;
}

/** The feature level serves as the features' epoch, which must never fall. */
function featuresAt(featureLevel: number) {
  return {
    supportedFeatures: FEATURES.map(({ name, version }) => {
      return { name, minVersion: version, maxVersion: version };
    }),
    finalizedFeaturesEpoch: featureLevel,
    finalizedFeatures: FEATURES.map(({ name, version }) => {
      return { name, minVersionLevel: version, maxVersionLevel: version };
    }),
  };
}
