import { aclHandlers } from "./access/acl-handlers.ts";
import { clientQuotaHandlers } from "./access/client-quota-handlers.ts";
import { scramCredentialHandlers } from "./access/scram-credential-handlers.ts";
import { adminHandlers } from "./admin/admin-handlers.ts";
import { apiVersionsHandler } from "./cluster/api-versions-handler.ts";
import { metadataHandler } from "./cluster/metadata-handler.ts";
import { groupHandlers } from "./groups/group-handlers.ts";
import type { KafkaHandler } from "./handler.ts";
import type { KafkaSettings } from "./kafka-settings.ts";
import { fetchHandler } from "./records/fetch-handler.ts";
import { listOffsetsHandler } from "./records/list-offsets-handler.ts";
import { produceHandler } from "./records/produce-handler.ts";
import { saslHandlers } from "./sasl/sasl-handlers.ts";
import { shareHandlers } from "./share/share-handlers.ts";
import { transactionHandlers } from "./transactions/transaction-handlers.ts";

/** The handlers of all APIs that are served. */
export function kafkaHandlers(settings: KafkaSettings): readonly KafkaHandler[] {
  const handlers = [
    metadataHandler(settings),
    produceHandler,
    fetchHandler(settings),
    listOffsetsHandler,
    ...transactionHandlers(),
    ...groupHandlers,
    ...shareHandlers(),
    ...adminHandlers(settings),
    ...saslHandlers,
    ...aclHandlers,
    ...scramCredentialHandlers,
    ...clientQuotaHandlers,
  ];
  return [apiVersionsHandler(handlers), ...handlers];
}
