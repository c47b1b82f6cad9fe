import type { Server } from "node:http";

export declare const server: Server;
export declare const pool: { end(): Promise<void> };
