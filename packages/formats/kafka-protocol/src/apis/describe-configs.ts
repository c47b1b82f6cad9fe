import { api } from "../api.ts";
import { array, arrayOf, boolean, int16, int32, int8, string } from "../schema/kinds.ts";

const setting = {
  name: string,
  /** Null for one that is secret. */
  value: string.nullable(),
  readOnly: boolean,
  configSource: int8.default(-1),
  isSensitive: boolean,
  /** The same setting in all places where it can be made, the one in force first. */
  synonyms: array({ name: string, value: string.nullable(), source: int8 }),
  configType: int8.since(3).default(0),
  documentation: string.since(3).nullable().default(""),
};

/** The settings of topics and brokers, defaults included. */
export const describeConfigsApi = api({
  name: "DescribeConfigs",
  key: 32,
  versions: [1, 4],
  flexibleSince: 4,
  request: {
    resources: array({
      resourceType: int8,
      resourceName: string,
      /** Null asks for all. */
      configurationKeys: arrayOf(string).nullable(),
    }),
    includeSynonyms: boolean.default(false),
    includeDocumentation: boolean.since(3).default(false),
  },
  response: {
    throttleTimeMs: int32.default(0),
    results: array({
      errorCode: int16,
      errorMessage: string.nullable(),
      resourceType: int8,
      resourceName: string,
      configs: array(setting),
    }),
  },
});
