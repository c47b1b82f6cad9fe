import { Metadata, type ClientDuplexStream } from "@grpc/grpc-js";
import { CodedError, machineClock, machineTimers } from "@stratalog/base";
import { callUnary, fromCallError, type ServiceName, type UnaryInvoke } from "@stratalog/protocol";
import { LocalPort } from "../local/local-port.ts";
import {
  clientPortContract,
  type ContractConnection,
  type ContractPort,
} from "../testing/client-port-contract.ts";
import { fakeServices, type RunningPort, startPort } from "../testing/running-port.ts";

/** The library's client in the contract's shape. */
function grpcConnection(api: RunningPort): ContractConnection {
  const method = <T>(service: ServiceName, name: string): T => {
    const client = api.client(service) as unknown as Record<string, { bind(to: object): unknown }>;
    // The caller knows the type of the named method.
    return client[name]!.bind(client) as T;
  };
  return {
    call: (service, name, request, { timeoutMs, signal }) => {
      const invoke = method<UnaryInvoke<unknown, unknown>>(service, name);
      const options = { deadlineMs: Date.now() + timeoutMs, ...(signal ? { signal } : {}) };
      return callUnary(invoke, request as object, options);
    },
    open: (service, name, listener) => {
      const open = method<(metadata: Metadata) => ClientDuplexStream<unknown, unknown>>(
        service,
        name,
      );
      const call = open(new Metadata());
      call.on("data", (message: unknown) => listener.onMessage(message));
      let isOver = false;
      const over = (error: CodedError): void => {
        if (!isOver) listener.onEnd(error);
        isOver = true;
      };
      call.on("error", (error) => over(fromCallError(error)));
      call.on("end", () => over(new CodedError("REQUEST_TIMED_OUT", "the broker ended it")));
      return {
        write: (message) => isOver || call.write(message),
        onDrain: (callback) => void call.once("drain", callback),
        end: () => void call.end(),
        cancel: () => call.cancel(),
      };
    },
  };
}

async function openGrpcPort(): Promise<ContractPort> {
  const api = await startPort();
  return {
    cluster: api.cluster,
    coordinator: api.coordinator,
    produceBudget: api.services.produce.backpressure.budget,
    connect: () => grpcConnection(api),
    stop: (graceMs) => api.listener.stop(graceMs),
    [Symbol.asyncDispose]: () => api[Symbol.asyncDispose](),
  };
}

async function openLocalPort(): Promise<ContractPort> {
  const { cluster, coordinator, services } = await fakeServices();
  const time = { clock: machineClock, timers: machineTimers };
  const port = new LocalPort({ listener: "client", ...time, services, port: 9095 });
  await port.start();
  let clientCount = 0;
  return {
    cluster,
    coordinator,
    produceBudget: services.produce.backpressure.budget,
    connect: () => port.connect(`client-${clientCount++}`),
    stop: (graceMs) => port.stop(graceMs),
    [Symbol.asyncDispose]: () => port.stop(0),
  };
}

clientPortContract("GrpcListener", openGrpcPort);
clientPortContract("LocalPort", openLocalPort);
