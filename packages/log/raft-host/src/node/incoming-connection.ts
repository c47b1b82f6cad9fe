import type { Socket } from "node:net";
import {
  type BrokerId,
  type Logger,
  type RefusalLog,
  SlabMemory,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { encodeHandshake, type Handshake, TLS_MISMATCH } from "../core/handshake.ts";
import { MalformedMessageError } from "../core/malformed-message.ts";
import { MessageAssembler, PING_KIND } from "../core/message-framing.ts";
import {
  type CopyMemory,
  type Lane,
  PEER_MESSAGE,
  type PeerHello,
  type PeerMessageKind,
} from "../ports/peer-link.ts";
import { BLOCK_BYTES } from "./block-pool.ts";
import { type ReadHandshake, readHandshake } from "./read-handshake.ts";
import { readSocket } from "./socket-reader.ts";
import type { TcpLimits } from "./tcp-options.ts";
import { UncountedMemory } from "./uncounted-memory.ts";

/** One for the process, because its connections share a heap. */
const MESSAGE_MEMORY = new UncountedMemory();

export interface HelloAnswer {
  readonly hello: PeerHello;
  readonly refusal: string | undefined;
}

/** Events of an accepted connection. */
export interface IncomingEvents {
  /** Returns the answer to a hello. `refusal` is the reason why the connection ends. */
  onHello(connection: IncomingConnection, lane: Lane, hello: PeerHello): HelloAnswer;
  /** Takes the socket of a relay tunnel over, and answers its hello. `onClosed` is called first. */
  onRelay(socket: Socket, hello: PeerHello, client: unknown): void;
  onMessage(from: BrokerId, lane: Lane, kind: PeerMessageKind, payload: Uint8Array): void;
  onClosed(connection: IncomingConnection): void;
}

export interface IncomingOptions {
  readonly socket: Socket;
  /** Refuses the connection whatever its hello contains. The peer gets only this reason. */
  readonly refusal: string | undefined;
  readonly limits: TcpLimits;
  readonly copyMemory: CopyMemory;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly warnings: RefusalLog;
  readonly events: IncomingEvents;
}

const PONG = new Uint8Array([PING_KIND]);
/** Pings are answered while fewer bytes than this are unsent: a live peer reads them at once. */
const PONG_BACKLOG_MAX = 64;
const KINDS: ReadonlySet<number> = new Set(Object.values(PEER_MESSAGE));

function isPeerMessageKind(kind: number): kind is PeerMessageKind {
  return KINDS.has(kind);
}

/**
 * A connection that was accepted. After its handshake, which has a deadline, it receives one lane
 * (class of traffic) of a peer: control, bulk or copy.
 */
export class IncomingConnection {
  readonly #options: IncomingOptions;
  #socket: Socket;
  readonly #handshakeTimer: Timer;
  readonly #assembler: MessageAssembler;
  #sender: { readonly hello: PeerHello; readonly lane: Lane } | undefined;
  #isClosed = false;

  constructor(options: IncomingOptions) {
    this.#options = options;
    const { socket, limits, timers } = options;
    const memory = new SlabMemory((sizeBytes) =>
      this.#sender?.lane === "copy"
        ? options.copyMemory.take(sizeBytes)
        : MESSAGE_MEMORY.take(sizeBytes, limits.uncountedBytesMax),
    );
    this.#assembler = new MessageAssembler(
      limits.messageBytesMax,
      (kind, payload) => this.#deliver(kind, payload),
      (sizeBytes) => memory.take(sizeBytes),
    );
    this.#socket = socket;
    this.#handshakeTimer = timers.after(limits.handshakeTimeoutMs, () => this.close());
    socket.setNoDelay(true);
    socket.setKeepAlive(true);
    this.#watch(socket);
    readHandshake(socket, (handshake) => this.#closeIfMalformed(() => this.#greet(handshake)));
  }

  /** Whether the handshake is still incomplete. */
  get isGreeting(): boolean {
    return this.#sender === undefined;
  }

  /** The peer; undefined before its hello was accepted. */
  get peer(): BrokerId | undefined {
    return this.#sender?.hello.brokerId;
  }

  /** The peer's hello; undefined before it was accepted. */
  get hello(): PeerHello | undefined {
    return this.#sender?.hello;
  }

  close(): void {
    this.#isClosed = true;
    this.#socket.destroy();
  }

  #watch(socket: Socket): void {
    socket.on("error", (error) => {
      this.#options.logger.debug({ reason: error.message }, "accepted peer connection failed");
    });
    socket.on("close", this.#forget);
  }

  readonly #forget = (): void => {
    this.#isClosed = true;
    this.#handshakeTimer.cancel();
    this.#options.events.onClosed(this);
  };

  #closeIfMalformed(read: () => void): void {
    if (this.#isClosed) return;
    try {
      read();
    } catch (error) {
      // Malformed bytes end the connection. Any other error is a bug and must stay visible.
      if (!(error instanceof MalformedMessageError)) throw error;
      this.#options.logger.warn(
        { reason: error.message, peer: this.peer },
        "closed a peer connection after malformed bytes",
      );
      this.close();
    }
  }

  #greet(handshake: ReadHandshake): void {
    if (handshake.type === "malformed" && handshake.reason === TLS_MISMATCH) {
      const fields = { reason: TLS_MISMATCH, address: this.#socket.remoteAddress };
      this.#options.warnings.warn(TLS_MISMATCH, fields, "a peer connection was refused");
      // The other side cannot read a refusal, but it notices that the answer is not TLS.
      this.#refuse({ type: "refusal", reason: TLS_MISMATCH });
      return;
    }
    if (handshake.type === "malformed") throw new MalformedMessageError(handshake.reason);
    if (handshake.type !== "hello" && handshake.type !== "relay") {
      throw new MalformedMessageError("not a hello");
    }
    const { events, refusal } = this.#options;
    if (refusal !== undefined) {
      this.#refuse({ type: "refusal", reason: refusal });
      return;
    }
    if (handshake.type === "relay") {
      this.#socket.off("close", this.#forget);
      this.#forget();
      events.onRelay(this.#socket, handshake.hello, handshake.client);
      return;
    }
    const answer = events.onHello(this, handshake.lane, handshake.hello);
    if (answer.refusal !== undefined) {
      this.#refuse({ type: "refusal", reason: answer.refusal, hello: answer.hello });
      return;
    }
    this.#sender = { hello: handshake.hello, lane: handshake.lane };
    // Messages of the copy lane are large: each may take a whole pooled block at once.
    if (handshake.lane === "copy") this.#assembler.claimBytesMax = BLOCK_BYTES;
    this.#handshakeTimer.cancel();
    this.#readMessages();
    this.#socket.write(encodeHandshake({ type: "welcome", hello: answer.hello }));
  }

  #readMessages(): void {
    const accepted = this.#socket;
    this.#socket = readSocket(accepted, {
      target: () => this.#assembler.target,
      filled: (count) => this.#closeIfMalformed(() => this.#assembler.filled(count)),
    });
    if (this.#socket === accepted) return;
    accepted.off("close", this.#forget);
    this.#watch(this.#socket);
  }

  #refuse(refusal: Handshake): void {
    this.#isClosed = true;
    this.#socket.resume().end(encodeHandshake(refusal));
  }

  #deliver(kind: number, payload: Uint8Array): void {
    // A handler may have closed this connection in the middle of a chunk.
    if (this.#isClosed || this.#sender === undefined) return;
    if (kind === PING_KIND) {
      if (this.#socket.writableLength < PONG_BACKLOG_MAX) this.#socket.write(PONG);
      return;
    }
    if (!isPeerMessageKind(kind)) throw new MalformedMessageError(`message of kind ${kind}`);
    const { hello, lane } = this.#sender;
    this.#options.events.onMessage(hello.brokerId, lane, kind, payload);
  }
}
