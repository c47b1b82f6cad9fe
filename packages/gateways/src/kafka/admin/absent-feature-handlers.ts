import { describeAclsApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { kafkaHandler } from "../handler.ts";

// Tools and consoles ask about these features and stop when they get no answer.

/** Answers that there are no rules of access. Used by `adminHandlers`. */
export const describeAclsHandler = kafkaHandler(describeAclsApi, () => ({
  errorCode: KAFKA_ERRORS.SECURITY_DISABLED,
  errorMessage: "this cluster has no rules of access",
  resources: [],
}));
