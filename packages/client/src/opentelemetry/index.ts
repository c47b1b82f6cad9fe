// `@stratalog/client/opentelemetry`: an entry point of its own, because its peer is optional.
export { openTelemetry } from "./open-telemetry.ts";
export type { OpenTelemetry, TracedRecord } from "./open-telemetry.ts";
