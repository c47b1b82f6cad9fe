import type { Operation } from "@stratalog/access";
import type { Contract, ServiceName } from "@stratalog/protocol";
import { accessMethods } from "./access-methods.ts";
import { adminMethods } from "./admin-methods.ts";
import { withAdmission } from "./admission.ts";
import { fetchMethods } from "./fetch-methods.ts";
import { groupMethods } from "./group-methods.ts";
import { metadataMethods } from "./metadata-methods.ts";
import type { AnyMethod, MethodEnvironment, ServiceMethods } from "./method.ts";
import { METHOD_OPERATIONS } from "./method-operations.ts";
import { produceMethods } from "./produce-methods.ts";
import { queueMethods } from "./queue-methods.ts";
import { streamMethods } from "./stream-methods.ts";
import { transactionMethods } from "./transaction-methods.ts";

const METADATA_TOPICS_DEFAULT = 1_000;

/** The methods of every service in the contract, by name. */
export type ContractMethods = { readonly [Name in keyof Contract]: ServiceMethods<Contract[Name]> };

/** The whole contract over a broker's services, without a transport. */
export function contractMethods(
  environment: MethodEnvironment,
  limits: { readonly metadataTopics?: number | undefined } = {},
): ContractMethods {
  const { services } = environment;
  const methods: ContractMethods = {
    ProduceService: produceMethods(environment),
    FetchService: fetchMethods(environment),
    MetadataService: metadataMethods(environment, limits.metadataTopics ?? METADATA_TOPICS_DEFAULT),
    AdminService: adminMethods(environment),
    GroupService: groupMethods(environment),
    TransactionService: transactionMethods(environment),
    QueueService: queueMethods(environment),
    StreamService: streamMethods(environment),
    AccessService: accessMethods(services),
  };
  const admitted = mapMethods(methods, (method, operation) =>
    withAdmission(environment, operation, method),
  );
  // Admission passes the messages through, so each method keeps its types.
  return admitted as unknown as ContractMethods;
}

/** A table with the same services and method names, and `map` of each method. */
export function mapMethods<Result>(
  methods: ContractMethods,
  map: (method: AnyMethod, operation: Operation) => Result,
): Record<ServiceName, Record<string, Result>> {
  // The casts erase the message types; both tables have the keys of the contract.
  const services = (Object.keys(methods) as ServiceName[]).map((service) => {
    const byName = methods[service] as unknown as Record<string, AnyMethod>;
    const mapped = Object.entries(METHOD_OPERATIONS[service]).map(([name, operation]) => [
      name,
      map(byName[name] as AnyMethod, operation),
    ]);
    return [service, Object.fromEntries(mapped)];
  });
  return Object.fromEntries(services) as Record<ServiceName, Record<string, Result>>;
}
