import { Api } from "../api.ts";
import * as exported from "../apis/index.ts";

/** Every API that has a table. */
export const allApis: readonly Api[] = Object.values(exported).filter(
  (value) => value instanceof Api,
);
