import { api } from "../api.ts";
import { array, boolean, int16, int32, int64, string } from "../schema/kinds.ts";

const featureRange = { name: string, minVersion: int16, maxVersion: int16 };
const finalizedFeature = { name: string, maxVersionLevel: int16, minVersionLevel: int16 };

/** What a server speaks. It is a client's first request, in the newest version that it knows. */
export const apiVersionsApi = api({
  name: "ApiVersions",
  key: 18,
  versions: [0, 4],
  flexibleSince: 3,
  request: {
    clientSoftwareName: string.since(3),
    clientSoftwareVersion: string.since(3),
  },
  response: {
    errorCode: int16,
    apiKeys: array({ apiKey: int16, minVersion: int16, maxVersion: int16 }),
    throttleTimeMs: int32.since(1).default(0),
    supportedFeatures: array(featureRange).since(3).tagged(0),
    finalizedFeaturesEpoch: int64.since(3).default(-1).tagged(1),
    finalizedFeatures: array(finalizedFeature).since(3).tagged(2),
    zkMigrationReady: boolean.since(3).tagged(3),
  },
});
