import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int8, string } from "../schema/kinds.ts";

/** Lists what has settings. Version 0 knows only the subscriptions to clients' metrics. */
export const listConfigResourcesApi = api({
  name: "ListConfigResources",
  key: 74,
  versions: [1, 1],
  flexibleSince: 0,
  request: {
    /** Empty: all types. */
    resourceTypes: arrayOf(int8),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    configResources: array({ resourceName: string, resourceType: int8.default(16) }),
  },
});
