import type { BrokerId } from "@stratalog/base";
import type { Drains, DrainView } from "../ports/drains.ts";

/** A broker that leads two partitions, one of which no other broker can take. It is drained since 1970. */
export class FakeDrains implements Drains {
  view: DrainView = { untilMs: undefined, leaderCount: 2, stuck: ["orders/1"] };

  describe(): DrainView {
    return this.view;
  }

  change(durationMs: number): DrainView {
    this.view = { ...this.view, untilMs: durationMs === 0 ? undefined : durationMs };
    return this.view;
  }

  untilMs(broker: BrokerId): number | undefined {
    return broker === 1 ? this.view.untilMs : undefined;
  }
}
