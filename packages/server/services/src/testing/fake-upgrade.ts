import { brokerId } from "@stratalog/base";
import type { ClusterUpgrade, UpgradeCommand, UpgradeView } from "../ports/cluster-upgrade.ts";

/** An upgrade that accepts every command. It has two brokers, and one has not been heard. */
export class FakeUpgrade implements ClusterUpgrade {
  readonly actions: UpgradeCommand[] = [];
  view: UpgradeView = {
    featureLevel: 1,
    brokers: [
      { brokerId: brokerId(1), featureLevels: { min: 1, max: 2 } },
      { brokerId: brokerId(2), featureLevels: undefined },
    ],
    isHeld: false,
    risesAtMs: undefined,
    silentVoters: [],
  };

  describe(): Promise<UpgradeView> {
    return Promise.resolve(this.view);
  }

  change(action: UpgradeCommand): Promise<UpgradeView> {
    this.actions.push(action);
    const { featureLevel } = this.view;
    this.view = {
      ...this.view,
      isHeld: action === "hold",
      featureLevel: action === "finish" ? featureLevel + 1 : featureLevel,
    };
    return this.describe();
  }
}
