import type { Random } from "@stratalog/base";
import type { Observer } from "./observer.ts";
import type { Run } from "../run.ts";
import type { HeldRequests } from "./held-requests.ts";
import type { History } from "./history.ts";

/** What the writers of one run share. */
export interface Stage {
  readonly held: HeldRequests;
  readonly observer: Observer;
  readonly run: Run;
  readonly history: History;
  readonly random: Random;
}
