export { BrokerDirectory } from "./directory/broker-directory.ts";
export { forgetState } from "./directory/forget-state.ts";
export { countStart } from "./directory/start-count.ts";
export { decodeSurveys, encodeSurveys } from "./recover/directory-survey.ts";
export { localDirectory } from "./recover/local-directory.ts";
export {
  recoverCluster,
  surveyDirectories,
} from "./recover/recover-cluster.ts";
export { endRecovery } from "./recover/recovery-note.ts";
export type { RecoveredLog, RecoveryReport } from "./recover/recovery-report.ts";
