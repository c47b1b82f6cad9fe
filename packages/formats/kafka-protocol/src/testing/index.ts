export { allApis } from "./all-apis.ts";
export { drawnRequest } from "./drawn-request.ts";
