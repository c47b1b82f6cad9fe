export type { BrokerConfig } from "./config/broker-config.ts";
export { configReference } from "./config/config-reference.ts";
export { readConfigFile, valuesOfFlags } from "./config/config-sources.ts";
export { loadBrokerConfig } from "./config/load-broker-config.ts";
export { type Broker, startBroker } from "./broker.ts";
export {
  type Environment,
  EXIT_FATAL,
  nodeEnvironment,
} from "./environment.ts";
export { exportDataDirectory, inspectDataDirectory } from "./node/inspect-data-directory.ts";
export { readConsoleFile } from "./node/console-files.ts";
export { download } from "./node/download.ts";
export { checkCertificates } from "./node/check-certificates.ts";
export { checkDirectory, checkUpgrade } from "./node/check-directory.ts";
export { LogOutput } from "./node/log-output.ts";
export { createPinoLogger } from "./node/pino-logger.ts";
export { TlsFiles } from "./node/tls-files.ts";
export { readMemoryLimit } from "./node/memory-limit.ts";
export {
  type ArchivedRange,
  type ArchivedTopic,
  type ArchiveProgress,
  type ArchiveSource,
  consumerName,
  decodeSurveys,
  directoryContent,
  encodeSurveys,
  findArchivedTopic,
  localDirectory,
  readOnlyStore,
  recoverCluster,
  type RecoveredLog,
  type RecoveryReport,
  restoreCluster,
  type RestoreReport,
  successorsOf,
  surveyDirectories,
} from "@stratalog/data-directory";
export { isDecommissioned } from "./lifecycle/own-directory.ts";
export type { ScheduleProbe } from "./lifecycle/probe-schedules.ts";
