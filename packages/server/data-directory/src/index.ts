export { BrokerDirectory } from "./directory/broker-directory.ts";
export { forgetState } from "./directory/forget-state.ts";
export { clockReportShape, SAVED_CLOCK_KEY, savedClockShape } from "./directory/saved-clock.ts";
export { countStart } from "./directory/start-count.ts";
export { decodeSurveys, encodeSurveys } from "./recover/directory-survey.ts";
export { localDirectory } from "./recover/local-directory.ts";
export {
  recoverCluster,
  surveyDirectories,
} from "./recover/recover-cluster.ts";
export { endRecovery } from "./recover/recovery-note.ts";
export type { RecoveredLog, RecoveryReport } from "./recover/recovery-report.ts";
export { type ArchivedTopic, findArchivedTopic } from "./restore/archived-topic.ts";
export { readOnlyStore } from "./restore/read-only-store.ts";
export { directoryContent, successorsOf } from "./restore/earlier-restores.ts";
export { restoreCluster } from "./restore/restore-cluster.ts";
export type { ArchivedRange, RestoreReport } from "./restore/restore-report.ts";
export { consumerName } from "./restore/resume/resumption.ts";
export type { ArchiveProgress, ArchiveSource } from "./restore/survey-archive.ts";
