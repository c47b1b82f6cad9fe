import type { Operation } from "@stratalog/access";
import { type BrokerId, CodedError } from "@stratalog/base";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import { checkCurrent } from "../cluster/metadata-wait.ts";
import { checkGroupId } from "../groups/group-service.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { GroupCoordinator } from "../ports/group-coordinator.ts";

/** Time to find a coordinator, which may have to be elected. */
const SEARCH_MS_MAX = 5_000;

export interface ShareGroupGateOptions {
  readonly brokerId: BrokerId;
  readonly access: Access;
  readonly metadata: ClusterMetadata;
  readonly coordinator: Pick<GroupCoordinator, "findCoordinator">;
}

/** Admits the calls about a share group at the broker that coordinates groups of its name. */
export class ShareGroupGate {
  readonly #options: ShareGroupGateOptions;

  constructor(options: ShareGroupGateOptions) {
    this.#options = options;
  }

  /** Checks the name, the caller's right and the coordinator. */
  async admit(groupId: string, operation: Operation, call: Call): Promise<void> {
    const { access, metadata, brokerId } = this.#options;
    checkGroupId(groupId);
    access.demand(call.principal, operation, groupId);
    checkCurrent(metadata);
    const leaderId = await this.#coordinatorOf(groupId, call);
    if (leaderId === brokerId) return;
    const message = `broker ${leaderId} coordinates group ${groupId}`;
    throw new CodedError("NOT_COORDINATOR", message, { details: { leaderId } });
  }

  /** Whether this broker coordinates the group. False while none does. */
  async coordinates(groupId: string, call: Call): Promise<boolean> {
    const leaderId = await this.#coordinatorOf(groupId, call).catch(() => undefined);
    return leaderId === this.#options.brokerId;
  }

  #coordinatorOf(groupId: string, call: Call): Promise<BrokerId> {
    const timeoutMs = Math.min(call.timeoutMs, SEARCH_MS_MAX);
    return this.#options.coordinator.findCoordinator(groupId, { timeoutMs });
  }
}
