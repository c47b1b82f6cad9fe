import { must, Violation } from "@stratalog/simulator";
import type { BatchIdentity } from "../../../../../packages/log/partition/src/core/producer-history.ts";
import { PartSet } from "../../../../../packages/log/partition/src/io/parts/part-set.ts";
import type { OpenReplica } from "../../inspected-cluster.ts";
import type { Workload } from "../../runner/simulation.ts";
import { nameOf, type World } from "../../runner/world.ts";

/** A replica keeps its parts private, so they are noted when it attaches them. */
const partsOf = new WeakMap<object, PartSet>();
const attach = Reflect.get(PartSet.prototype, "attach");
PartSet.prototype.attach = function (this: PartSet, owner): void {
  partsOf.set(owner, this);
  attach.call(this, owner);
};

/** A replica's parts agree with its log. A client would notice only after a lucky second fault. */
export const replicaParts: Workload = {
  open: ({ world }) => {
    const partitions = world.places().map((place) => world.cluster.replicasOf(nameOf(place)));
    const rules = new WeakMap<OpenReplica, readonly (() => void)[]>();
    const watch = (replica: OpenReplica): void => {
      const parts = replica.hosted.service && partsOf.get(replica.hosted.service);
      if (parts !== undefined && !rules.has(replica)) {
        rules.set(replica, [keepsUnsaved(world, replica), forgetsProposed(replica, parts)]);
        guardHeld(world, replica, parts);
      }
      for (const rule of rules.get(replica) ?? []) rule();
    };
    return { watch: () => partitions.forEach((replicas) => replicas.forEach(watch)) };
  },
};

/** A log drops no entry that its stored snapshot lacks, unless the disk has no room for one. */
function keepsUnsaved({ coverage }: World, { id, log }: OpenReplica): () => void {
  let { firstIndex } = log;
  return () => {
    if (log.firstIndex === firstIndex) return;
    firstIndex = log.firstIndex;
    must(
      firstIndex <= log.keptFromIndex || coverage.has("fault full disk"),
      `broker ${id} has dropped entry ${firstIndex - 1}, which its snapshot lacks`,
    );
  };
}

/** A replica that no longer leads knows only committed batches. */
function forgetsProposed({ id, hosted }: OpenReplica, parts: PartSet): () => void {
  const { table } = parts.producers;
  const propose = table.propose.bind(table);
  const proposed: BatchIdentity[] = [];
  table.propose = (identity, baseOffset) => {
    proposed.push(identity);
    propose(identity, baseOffset);
  };
  let isDeposed = false;
  const { listener } = hosted;
  const onRole = listener.onRole.bind(listener);
  listener.onRole = (change) => {
    onRole(change);
    isDeposed = change.role !== "leader";
  };
  return () => {
    if (!isDeposed || proposed.length === 0) return;
    for (const verdict of proposed.splice(0).map((identity) => table.check(identity))) {
      must(
        verdict.kind !== "duplicate" || table.offsets().includes(verdict.batch.baseOffset),
        `broker ${id} no longer leads, but takes an uncommitted batch for stored`,
      );
    }
  };
}

/** Retention proposes no log start above a record that a queue or the archive holds. */
function guardHeld({ kernel }: World, { id }: OpenReplica, parts: PartSet): void {
  const { logStart } = parts;
  const expire = logStart.expire.bind(logStart);
  logStart.expire = (config) => {
    const allowed = Math.max(logStart.proposedOffset, parts.firstHeldOffset());
    expire(config);
    if (logStart.proposedOffset <= allowed) return;
    kernel.fail(new Violation(`broker ${id} lets the held offset ${allowed} expire`));
  };
}
