import { CodedError, present } from "@stratalog/base";
import { type Contract, type ServiceName, serviceDefinition } from "@stratalog/protocol";

type Effect = "read" | "change" | "log-in";

/** The unary methods of the contract that the console may call. */
const EFFECTS = {
  MetadataService: { getMetadata: "read" },
  AdminService: {
    describeBroker: "read",
    describeCluster: "read",
    describeReplication: "read",
    describeScrub: "read",
    describeTopic: "read",
    listDeletedTopics: "read",
    listTopics: "read",
    addPartitions: "change",
    alterTopicConfig: "change",
    createTopic: "change",
    deleteTopic: "change",
    undeleteTopic: "change",
  },
  FetchService: { fetch: "read", listOffsets: "read" },
  ProduceService: { produce: "change" },
  GroupService: {
    describeGroup: "read",
    fetchOffsets: "read",
    listGroups: "read",
    commitOffsets: "change",
    deleteGroup: "change",
  },
  QueueService: {
    describeQueue: "read",
    getJob: "read",
    waitJobs: "read",
    getQueueActivity: "read",
    listQueues: "read",
    listSchedules: "read",
    getJobResult: "read",
    listJobResults: "read",
    peekJobs: "read",
    alterQueue: "change",
    cancelJob: "change",
    cancelJobs: "change",
    deleteSchedule: "change",
    reviveJobs: "change",
  },
  StreamService: { read: "read", list: "read" },
  TransactionService: {
    describeTransaction: "read",
    listTransactions: "read",
    abortTransaction: "change",
    addToTransaction: "change",
    closeTransactions: "change",
    commitTransactionOffsets: "change",
    endTransaction: "change",
    initTransactions: "change",
  },
  AccessService: {
    beginLogIn: "log-in",
    finishLogIn: "log-in",
    describeAccess: "read",
    describeUser: "read",
  },
} satisfies { [Service in ServiceName]?: { [Name in keyof Contract[Service]]?: Effect } };

/** A method of the contract with the protobuf codecs of its messages. */
export interface ConsoleMethod {
  readonly service: ServiceName;
  readonly name: string;
  readonly effect: Effect;
  readonly codec: ReturnType<typeof serviceDefinition>[string];
}

const METHODS: ReadonlyMap<string, ConsoleMethod> = new Map(
  // `Object.entries` loses the key type of the table.
  (Object.entries(EFFECTS) as [ServiceName, Record<string, Effect>][]).flatMap(([service, own]) => {
    const codecs = Object.values(serviceDefinition(service));
    return Object.entries(own).map(([name, effect]) => {
      const codec = codecs.find(({ originalName }) => originalName === name);
      return [name, { service, name, effect, codec: present(codec, "the contract has it") }];
    });
  }),
);

/** The method with a name such as "listTopics". Throws UNSUPPORTED_VERSION for an unknown one. */
export function consoleMethod(name: string): ConsoleMethod {
  const method = METHODS.get(name);
  if (method !== undefined) return method;
  throw new CodedError("UNSUPPORTED_VERSION", `the console has no method ${name.slice(0, 64)}`);
}
