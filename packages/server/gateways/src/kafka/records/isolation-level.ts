const READ_COMMITTED = 1;

/** Whether a request asks for committed records alone. Kafka's default is to read all. */
export function readsCommitted(request: { readonly isolationLevel: number }): boolean {
  return request.isolationLevel === READ_COMMITTED;
}
