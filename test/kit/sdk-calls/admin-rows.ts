import type { AccessAdmin, Admin } from "@stratalog/client";
import { type CallRow, changes, hasDryRun, reads, type Scene } from "./call-row.ts";

type Call<Target> = (target: Target, options: never, scene: Scene) => unknown;

const admin =
  (call: Call<Admin>): CallRow["call"] =>
  (options, scene) =>
    call(scene.log.admin(), options as never, scene);
const access =
  (call: Call<AccessAdmin>): CallRow["call"] =>
  (options, scene) =>
    call(scene.log.access(), options as never, scene);

const topic = "orders";
const place = { topic, partition: 0 };
const range = { ...place, expectedOffset: 0, batches: [], nextOffset: 0 };
const grants = [{ right: "read", resource: "topic", pattern: topic }] as const;

/** Adds options to an argument. */
function plus<Argument>(argument: Argument, options: object): Argument {
  return { ...argument, ...options };
}

/** The calls of `Admin` and `AccessAdmin`. Those that would disturb other rows aim at unknown names. */
export const ADMIN_ROWS: Readonly<Record<string, CallRow>> = {
  "Admin.createTopic (topic)": hasDryRun(
    admin((a, o) => a.createTopic(plus({ name: topic }, o))),
    ["ifNotExists"],
  ),
  "Admin.createTopic": hasDryRun(admin((a, o) => a.createTopic({ name: topic }, o))),
  "Admin.deleteTopic": hasDryRun(admin((a, o) => a.deleteTopic("nowhere", o))),
  "Admin.listDeletedTopics": reads(admin((a, o) => a.listDeletedTopics(o))),
  "Admin.undeleteTopic (topic)": hasDryRun(
    admin((a, o) => a.undeleteTopic(plus({ name: "nowhere" }, o))),
    [],
  ),
  "Admin.undeleteTopic": hasDryRun(admin((a, o) => a.undeleteTopic({ name: "nowhere" }, o))),
  "Admin.describeTopic": reads(admin((a, o) => a.describeTopic(topic, o))),
  "Admin.listTopics": reads(admin((a, o) => a.listTopics(o))),
  "Admin.addPartitions": hasDryRun(admin((a, o) => a.addPartitions(topic, 1, o))),
  "Admin.alterConfig (changes)": hasDryRun(
    admin((a, o) => a.alterConfig(topic, plus({ reset: ["retention.ms"] }, o))),
    [],
  ),
  "Admin.alterConfig": hasDryRun(
    admin((a, o) => a.alterConfig(topic, { reset: ["retention.ms"] }, o)),
  ),
  "Admin.describeTopicSizes": reads(admin((a, o) => a.describeTopicSizes(o))),
  "Admin.listTopicClients": reads(admin((a, o) => a.listTopicClients(topic, o))),
  "Admin.listOffsets (lookup)": reads(
    admin((a, o) => a.listOffsets(plus({ topic, at: "latest" }, o))),
    [],
  ),
  "Admin.listOffsets": reads(admin((a, o) => a.listOffsets({ topic, at: "latest" }, o))),
  "Admin.deleteRecords": hasDryRun(
    admin((a, o) => a.deleteRecords(topic, plus({ before: { offset: 0 } }, o))),
  ),
  "Admin.importBatches": changes(admin((a, o) => a.importBatches(range, o))),
  "Admin.describeCompaction": reads(admin((a, o) => a.describeCompaction(topic, o))),
  "Admin.describeKeyIndex": reads(admin((a, o) => a.describeKeyIndex(topic, o))),
  "Admin.describeErasure": reads(admin((a, o) => a.describeErasure({ ...place, offset: 0 }, o))),
  "Admin.describeEnds": reads(admin((a, o) => a.describeEnds(topic, o))),
  "Admin.describeTopicArchive": reads(admin((a, o) => a.describeTopicArchive(topic, o))),
  "Admin.describeArchive": reads(admin((a, o) => a.describeArchive(o))),
  "Admin.verifyArchive": reads(admin((a, o) => a.verifyArchive(topic, o))),
  "Admin.takeOverArchive": hasDryRun(admin((a, o) => a.takeOverArchive(o))),
  "Admin.replaceArchive": hasDryRun(admin((a, o) => a.replaceArchive(o))),

  "Admin.listGroups": reads(admin((a, o) => a.listGroups(o))),
  "Admin.describeGroup": reads(admin((a, o) => a.describeGroup("nobody", o))),
  "Admin.groupLag": reads(admin((a, o) => a.groupLag("nobody", o))),
  "Admin.waitForGroup": reads(admin((a, o) => a.waitForGroup("nobody", plus({ to: [] }, o)))),
  "Admin.planOffsetReset": hasDryRun(
    admin((a, o) => a.planOffsetReset("nobody", plus({ to: "latest" }, o))),
  ),
  "Admin.resetOffsets": hasDryRun(
    admin((a, o) => a.resetOffsets("nobody", plus({ to: "latest" }, o))),
  ),
  "Admin.deleteGroup": hasDryRun(admin((a, o) => a.deleteGroup("nobody", o))),
  "Admin.deleteOffsets": hasDryRun(
    admin((a, o) => a.deleteOffsets("nobody", plus({ topic: place.topic }, o))),
  ),
  "Admin.commitOffsets": hasDryRun(
    admin((a, o) => a.commitOffsets("billing", [{ ...place, offset: 0 }], o)),
  ),

  "Admin.createQueue (queue)": hasDryRun(
    admin((a, o) => a.createQueue(plus({ name: "mail" }, o))),
    ["from", "retry", "ifNotExists"],
  ),
  "Admin.createQueue": hasDryRun(admin((a, o) => a.createQueue({ name: "mail" }, o))),
  "Admin.alterQueue (changes)": hasDryRun(
    admin((a, o) => a.alterQueue("idle", o)),
    ["retry"],
  ),
  "Admin.alterQueue": hasDryRun(admin((a, o) => a.alterQueue("idle", {}, o))),
  "Admin.pauseQueue": hasDryRun(admin((a, o) => a.pauseQueue("idle", o))),
  "Admin.resumeQueue": hasDryRun(admin((a, o) => a.resumeQueue("idle", o))),
  "Admin.deleteQueue": hasDryRun(admin((a, o) => a.deleteQueue("", o))),
  "Admin.listQueues": reads(admin((a, o) => a.listQueues(o))),
  "Admin.describeQueue": reads(admin((a, o) => a.describeQueue("mail", o))),

  "Admin.listTransactions": reads(admin((a, o) => a.listTransactions(o))),
  "Admin.describeTransaction": reads(admin((a, o) => a.describeTransaction("nobody", o))),
  "Admin.abortTransaction": hasDryRun(admin((a, o) => a.abortTransaction("nobody", o))),

  "Admin.describeCluster": reads(admin((a, o) => a.describeCluster(o))),
  "Admin.describeReplication": reads(admin((a, o) => a.describeReplication(o))),
  "Admin.describeBroker": reads(admin((a, o) => a.describeBroker(1, o))),
  "Admin.describeDrain": reads(admin((a, o) => a.describeDrain(1, o))),
  "Admin.startDrain": hasDryRun(admin((a, o) => a.startDrain(1, 0, o))),
  "Admin.endDrain": hasDryRun(admin((a, o) => a.endDrain(1, o))),
  "Admin.describeScrub": reads(admin((a, o) => a.describeScrub(o))),
  "Admin.startScrub": changes(admin((a, o) => a.startScrub(o))),
  "Admin.describeUpgrade": reads(admin((a, o) => a.describeUpgrade(o))),
  "Admin.changeUpgrade": changes(admin((a, o) => a.changeUpgrade("resume", o))),
  "Admin.describeRepairs": reads(admin((a, o) => a.describeRepairs(o))),
  "Admin.repairNow": changes(admin((a, o) => a.repairNow(o))),
  "Admin.rebalance": hasDryRun(admin((a, o) => a.rebalance(o))),
  "Admin.movePartition": hasDryRun(admin((a, o) => a.movePartition({ ...place, brokers: [1] }, o))),
  "Admin.cancelMove": hasDryRun(admin((a, o) => a.cancelMove(place, o))),
  "Admin.decommissionBrokers": hasDryRun(admin((a, o) => a.decommissionBrokers([7], o))),
  "Admin.cancelDecommission": hasDryRun(admin((a, o) => a.cancelDecommission([7], o))),
  "Admin.replaceBroker": hasDryRun(admin((a, o) => a.replaceBroker(7, o))),
  "Admin.alterReplicationFactor": hasDryRun(admin((a, o) => a.alterReplicationFactor(topic, 1, o))),

  "AccessAdmin.describe": reads(access((a, o) => a.describe(o))),
  "AccessAdmin.describeActivity": reads(access((a, o) => a.describeActivity(o))),
  "AccessAdmin.init (user)": hasDryRun(
    access((a, o) => a.init(plus({ name: "" }, o))),
    [],
  ),
  "AccessAdmin.init": hasDryRun(access((a, o) => a.init({ name: "" }, o))),
  "AccessAdmin.setMode": hasDryRun(access((a, o) => a.setMode("open", o))),
  "AccessAdmin.createUser (user)": hasDryRun(
    access((a, o) => a.createUser(plus({ name: "" }, o))),
    [],
  ),
  "AccessAdmin.createUser": hasDryRun(access((a, o) => a.createUser({ name: "" }, o))),
  "AccessAdmin.listUsers": reads(access((a, o) => a.listUsers(o))),
  "AccessAdmin.describeUser": reads(access((a, o) => a.describeUser("nobody", o))),
  "AccessAdmin.setPassword": hasDryRun(access((a, o) => a.setPassword("nobody", "", o))),
  "AccessAdmin.disableUser": hasDryRun(access((a, o) => a.disableUser("nobody", o))),
  "AccessAdmin.enableUser": hasDryRun(access((a, o) => a.enableUser("nobody", o))),
  "AccessAdmin.deleteUser": hasDryRun(access((a, o) => a.deleteUser("nobody", o))),
  "AccessAdmin.grant": hasDryRun(access((a, o) => a.grant("nobody", grants, o))),
  "AccessAdmin.revoke": hasDryRun(access((a, o) => a.revoke("nobody", "all", o))),
  "AccessAdmin.createToken (token)": changes(
    access((a, o) => a.createToken(plus({ user: "nobody" }, o))),
    [],
  ),
  "AccessAdmin.createToken": changes(access((a, o) => a.createToken({ user: "nobody" }, o))),
  "AccessAdmin.revokeToken": hasDryRun(access((a, o) => a.revokeToken("0123456789abcdef", o))),
  "AccessAdmin.setQuota (limits)": hasDryRun(
    access((a, o) => a.setQuota("nobody", o)),
    [],
  ),
  "AccessAdmin.setQuota": hasDryRun(access((a, o) => a.setQuota("nobody", {}, o))),
};
