export { parseEmptyEnd } from "./core/empty-end.ts";
export type { ImportPlan, TopicPlan } from "./core/import-plan.ts";
export { finishKafkaImport } from "./io/finish-import.ts";
export type { ImportOptions, ImportProgress } from "./io/import-session.ts";
export { planKafkaImport } from "./io/plan-import.ts";
export { runKafkaImport } from "./io/run-import.ts";
export type { SourceOptions } from "./kafka/source-cluster.ts";
