import { api } from "../api.ts";
import { array, boolean, int16, int32, int8, string } from "../schema/kinds.ts";

const change = {
  name: string,
  /** 0 sets, 1 returns to the default; 2 appends to a list, 3 takes away from it. */
  configOperation: int8,
  value: string.nullable(),
};

/** Changes the named settings of topics or brokers and leaves the others. */
export const incrementalAlterConfigsApi = api({
  name: "IncrementalAlterConfigs",
  key: 44,
  versions: [0, 1],
  flexibleSince: 1,
  request: {
    resources: array({ resourceType: int8, resourceName: string, configs: array(change) }),
    validateOnly: boolean,
  },
  response: {
    throttleTimeMs: int32.default(0),
    responses: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      resourceType: int8,
      resourceName: string,
    }),
  },
});
