import { machineTime } from "@stratalog/base";
import type { BrokerMetrics } from "./broker-metrics.ts";
import { EventLoopDelay } from "./event-loop-delay.ts";

const MILLISECONDS_PER_SECOND = 1_000;
const MICROSECONDS_PER_SECOND = 1e6;

/** Adds metrics of the process. Returns a function that stops measuring. */
export function addProcessMetrics(
  metrics: BrokerMetrics,
  droppedLogLineCount: () => number,
): () => void {
  metrics.addCounter({
    name: "log_lines_dropped",
    help: "Lines of the broker's own log that were dropped because they could not be written.",
    read: droppedLogLineCount,
  });
  metrics.addGauge({
    name: "process_resident_memory_bytes",
    help: "Memory of the process.",
    read: () => process.memoryUsage.rss(),
  });
  metrics.addGauge({
    name: "process_heap_used_bytes",
    help: "JavaScript heap in use.",
    read: () => process.memoryUsage().heapUsed,
  });
  metrics.addCounter({
    name: "process_cpu_seconds",
    help: "CPU time of the process.",
    read: () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / MICROSECONDS_PER_SECOND;
    },
  });
  metrics.addGauge({
    name: "process_start_time_seconds",
    help: "When the process started, in seconds since 1970.",
    read: () => performance.timeOrigin / MILLISECONDS_PER_SECOND,
  });
  metrics.addLabelledGauge({
    name: "build_info",
    help: "Always 1; the labels have the versions.",
    labels: ["node"],
    read: () => [{ labels: { node: process.version }, value: 1 }],
  });
  const delay = new EventLoopDelay(machineTime, () => performance.eventLoopUtilization().active);
  metrics.addGauge({
    name: "event_loop_delay_seconds",
    help: "Longest delay of the event loop in the last ten seconds.",
    read: () => delay.maxMs / MILLISECONDS_PER_SECOND,
  });
  return () => delay.stop();
}
