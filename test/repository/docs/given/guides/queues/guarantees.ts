// Names that the examples of docs/guides/queues/guarantees.md use without declaring them.
export declare const pool: { query(sql: string, values: readonly unknown[]): Promise<unknown> };
export declare function buildReport(request: unknown): Promise<string>;
