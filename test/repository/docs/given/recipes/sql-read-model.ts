export declare const pool: import("pg").Pool;
export declare function insert(records: readonly unknown[]): Promise<void>;
