export type { ClusterFile, TopicOptions } from "./core/cluster-file.ts";
export {
  type AccessInCluster,
  type ClusterState,
  ownSettings,
  type PasswordMatch,
  type QueueInCluster,
  type TopicInCluster,
} from "./core/cluster-state.ts";
export { exportedFile } from "./core/exported-file.ts";
export type { Given } from "./core/file-node.ts";
export { planChanges } from "./core/plan.ts";
export type { PlanStep } from "./core/plan-step.ts";
export type { Problem } from "./core/problems.ts";
/** @internal For the test that a file can have every option of the SDK. */
export { optionsOf } from "./core/read-fields.ts";
export { stepAsJson, stepText, subjectOf } from "./core/step-text.ts";
export { type LoadedFile, loadClusterFile, loadClusterInput, refusalOf } from "./io/load-file.ts";
export { performStep } from "./io/perform-step.ts";
export { writeYaml } from "./io/write-yaml.ts";
