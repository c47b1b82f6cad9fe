import process from "node:process";
import { Semaphore } from "@stratalog/base";

const LIBUV_DEFAULT_THREADS = 4;
/** One for the WAL's sync, and one for other writes. */
const RESERVED_THREADS = 2;

/** The size of libuv's thread pool. */
export const POOL_THREAD_COUNT: number =
  Number(process.env["UV_THREADPOOL_SIZE"]) || LIBUV_DEFAULT_THREADS;

/**
 * Keeps reads from filling the pool. The limits of scans, lookups and copies add up to more than a
 * small pool, and all brokers of a process share it.
 */
export const POOL_READS: Semaphore = new Semaphore(
  Math.max(1, POOL_THREAD_COUNT - RESERVED_THREADS),
);
