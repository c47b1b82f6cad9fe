export { WireClient } from "./wire-client.ts";
