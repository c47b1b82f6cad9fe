import { api } from "../api.ts";
import { array, boolean, int16, int32, int8, string } from "../schema/kinds.ts";

/** Replaces all settings of topics or brokers: one that is not named returns to its default. */
export const alterConfigsApi = api({
  name: "AlterConfigs",
  key: 33,
  versions: [0, 2],
  flexibleSince: 2,
  request: {
    resources: array({
      resourceType: int8,
      resourceName: string,
      configs: array({ name: string, value: string.nullable() }),
    }),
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
