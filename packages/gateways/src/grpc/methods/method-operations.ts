import type { Operation } from "@stratalog/access";
import type { Contract } from "@stratalog/protocol";

/** What each method does, as a row of `NEEDS`. A method that is missing here does not compile. */
export const METHOD_OPERATIONS: {
  readonly [Service in keyof Contract]: Readonly<Record<keyof Contract[Service], Operation>>;
} = {
  ProduceService: {
    produceStream: "produce",
    produce: "produce",
  },
  FetchService: {
    consume: "fetch",
    fetch: "fetch",
    listOffsets: "describeTopic",
  },
  MetadataService: {
    getMetadata: "describeTopic",
  },
  AdminService: {
    createTopic: "createTopic",
    deleteTopic: "deleteTopic",
    describeTopic: "describeTopic",
    listTopics: "describeTopic",
    listTopicClients: "describeTopic",
    addPartitions: "alterTopic",
    alterTopicConfig: "alterTopic",
    alterReplicationFactor: "alterTopic",
    deleteRecords: "deleteRecords",
    initProducerId: "initProducer",
    describeCluster: "findBrokers",
    describeReplication: "describeCluster",
    describeBroker: "describeCluster",
    describeUpgrade: "describeCluster",
    describeDrain: "describeCluster",
    describeRepairs: "describeCluster",
    changeUpgrade: "manageCluster",
    changeDrain: "manageCluster",
    repairNow: "manageCluster",
    rebalance: "manageCluster",
    movePartition: "manageCluster",
    cancelMove: "manageCluster",
    decommissionBrokers: "manageCluster",
    replaceBroker: "manageCluster",
  },
  GroupService: {
    groupSession: "joinGroup",
    findCoordinator: "findCoordinator",
    commitOffsets: "commitOffsets",
    fetchOffsets: "fetchOffsets",
    listGroups: "describeGroup",
    describeGroup: "describeGroup",
    deleteGroup: "deleteGroup",
  },
  AccessService: {
    beginLogIn: "connect",
    finishLogIn: "connect",
    describeAccess: "ownAccess",
    describeAccessActivity: "manageAccess",
    initAccess: "manageAccess",
    setAccessMode: "manageAccess",
    listUsers: "manageAccess",
    describeUser: "manageAccess",
    changeUser: "manageAccess",
    deleteUser: "manageAccess",
    createToken: "manageAccess",
    revokeToken: "manageAccess",
    changeDefaultQuota: "manageAccess",
  },
};
