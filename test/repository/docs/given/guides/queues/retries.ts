// Names that the examples of docs/guides/queues/retries.md use without declaring them.
import type * as mailQueue from "../../../../../../examples/mail-queue.ts";

export declare const startMailer: typeof mailQueue.startMailer;
