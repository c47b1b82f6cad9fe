import { machineTime, type Time, type Timer, type Timers } from "@stratalog/base";
import type { Environment } from "@stratalog/broker";
import type { TestDisk } from "./test-disk.ts";

/** A listener or connection of a broker. */
interface Closable {
  close(): Promise<unknown>;
}

/**
 * One run of a broker in this process. It owns the broker's timers, disk and sockets, so that
 * `kill` can take all of them away at once, as the end of a process does.
 */
export class BrokerRun {
  readonly environment: Environment;
  readonly #disk: TestDisk;
  readonly #timers: readonly StoppableTimers[];
  readonly #sockets: Closable[] = [];
  /** The broker samples the event loop with a timer of the machine, which is not in `#timers`. */
  #stopMeasuring: (() => void) | undefined;
  readonly #onEnd = new Set<() => void>();
  #isOver = false;

  /**
   * `time` may be virtual: it drives timestamps, retention and sessions. Elections and sockets use
   * `steadyTime`, which is always the machine's.
   */
  constructor(real: Environment, disk: TestDisk, time: Time) {
    this.#disk = disk;
    const timers = new StoppableTimers(time.timers);
    const steadyTimers = new StoppableTimers(machineTime.timers, time.timers);
    this.#timers = [timers, steadyTimers];
    this.environment = {
      ...real,
      clock: { ...time.clock, isSetOnPurpose: true },
      timers,
      steadyTime: { clock: machineTime.clock, timers: steadyTimers },
      // An erasure takes several checks, and a test should not wait 15 seconds for each.
      erasureBackoffMs: 200,
      fileSystem: disk.fileSystem,
      openKeyValueStore: (directory) => disk.openKeyValueStore(directory),
      openPeerLink: (listen) => {
        const link = real.openPeerLink(listen);
        this.#sockets.push({ close: () => link.stop() });
        return link;
      },
      openClientPort: (options) => {
        // Machine time, which `kill` does not stop: closing the port needs its timers.
        const port = real.openClientPort({ ...options, steadyTime: machineTime });
        this.#sockets.push({ close: () => port.stop(0) });
        return port;
      },
      openKafkaPort: (options) => {
        const port = real.openKafkaPort({ ...options, steadyTime: machineTime });
        this.#sockets.push({ close: () => port.stop(0) });
        return port;
      },
      openHttpPort: (options) => {
        const port = real.openHttpPort(options);
        this.#sockets.push({ close: () => port.stop() });
        return port;
      },
      openObjectStore: (config) => {
        const store = real.openObjectStore(config);
        this.#sockets.push(store);
        return store;
      },
      measureProcess: (metrics) => (this.#stopMeasuring = real.measureProcess(metrics)),
      onFatal: (reason, error) => {
        if (!this.#isOver) real.onFatal(reason, error);
      },
    };
  }

  /** Cancels the timers of a stopped broker, which would keep the test's process alive. */
  stopTimers(): void {
    for (const timers of this.#timers) timers.stop();
    this.#stopMeasuring?.();
    for (const end of this.#onEnd) end();
  }

  /** Resolves with undefined if the run ends first, because the broker's work then never settles. */
  whileRunning<T>(work: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const end = (): void => resolve(undefined);
      this.#onEnd.add(end);
      work.finally(() => this.#onEnd.delete(end)).then(resolve, reject);
    });
  }

  /**
   * Ends the run as `kill -9` ends a process. Resolves with the disk for the next run when all
   * ports are free.
   */
  async kill(): Promise<TestDisk> {
    this.#isOver = true;
    this.stopTimers();
    const disk = await this.#disk.cutOff();
    // A socket that is closed already, or fails to close, must not prevent the next run.
    await Promise.allSettled(this.#sockets.map((socket) => socket.close()));
    return disk;
  }
}

/** Timers that can all be stopped: no task runs after `stop`. */
class StoppableTimers implements Timers {
  readonly #real: Timers;
  readonly #movable: Timers;
  readonly #set = new Set<Timer>();
  #isStopped = false;

  /** `movable` are the timers whose jumps `onSkip` reports. */
  constructor(real: Timers, movable = real) {
    this.#real = real;
    this.#movable = movable;
  }

  after(delayMs: number, task: () => void): Timer {
    const timer = this.#real.after(delayMs, () => {
      this.#set.delete(timer);
      if (!this.#isStopped) task();
    });
    const cancellable: Timer = {
      cancel: () => {
        this.#set.delete(timer);
        timer.cancel();
      },
    };
    if (this.#isStopped) timer.cancel();
    else this.#set.add(timer);
    return cancellable;
  }

  endOfTurn(task: () => void): void {
    this.#real.endOfTurn(() => {
      if (!this.#isStopped) task();
    });
  }

  endOfStep(task: () => void): void {
    this.#real.endOfStep(() => {
      if (!this.#isStopped) task();
    });
  }

  onSkip(task: () => void): () => void {
    const stop = this.#movable.onSkip?.(() => {
      if (!this.#isStopped) task();
    });
    return () => stop?.();
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#set) timer.cancel();
    this.#set.clear();
  }
}
