export { loadDefinitions } from "../definitions.ts";
export { type ServiceClient } from "../method.ts";
export { ERROR_METADATA_KEY } from "../status.ts";
export { REQUEST_ELEMENTS_MAX } from "../decode-grpc-request.ts";
