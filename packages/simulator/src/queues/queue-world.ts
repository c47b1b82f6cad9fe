import type { AnswerRules } from "./answer-rules.ts";
import type { LinkWorld } from "./client-link.ts";
import type { Coverage } from "./coverage.ts";
import type { JobLedger } from "./job-ledger.ts";
import type { TopicHistory } from "./topic-history.ts";
import type { WorkDesk } from "./work-desk.ts";

/** What the actors of a run share. */
export interface QueueWorld extends LinkWorld {
  readonly topic: TopicHistory;
  readonly jobs: JobLedger;
  readonly answers: AnswerRules;
  readonly desk: WorkDesk;
  readonly coverage: Coverage;
  /** Fails the run when a task in the background rejects. */
  watch(task: Promise<void>): void;
}
