import type { Random } from "@stratalog/base";
import type { Network } from "../network/network.ts";
import type { Observer } from "../observer.ts";
import type { Faults } from "./faults.ts";
import type { History } from "./history.ts";

/** What the writers of one run share. */
export interface Stage {
  readonly network: Network;
  readonly observer: Observer;
  readonly faults: Faults;
  readonly history: History;
  readonly random: Random;
}
