import {
  afterPeriod,
  type BrokerId,
  brokerId,
  type FeatureLevels,
  FIRST_FEATURE_LEVELS,
  type GroupNumber,
  type KeyValueStore,
  present,
  type Timer,
  type Timers,
} from "@stratalog/base";
import {
  AddressBook,
  type BrokerIdentity,
  ConfirmationGossip,
  DirectoryCheck,
  type EarlierRuns,
  firstEpochOf,
  OlderCopies,
  olderCopyRefusal,
  ADDRESS_TICK_MS,
  WitnessWait,
  Witness,
  WitnessKeeper,
  type WitnessRecord,
} from "@stratalog/controller";
import type { RelayTunnels } from "@stratalog/gateways";
import { frameCodec, type LogStore } from "@stratalog/log-store";
import {
  type BuildClaim,
  emptyImage,
  explainRefusal,
  type MetadataImage,
  refusePeer,
} from "@stratalog/metadata";
import {
  type GroupFailure,
  type PeerAddress,
  PeerHub,
  type PeerHello,
  RaftHost,
  type TcpLimits,
} from "@stratalog/raft-host";
import { ReplicaAudits } from "@stratalog/replicas";
import type { BrokerConfig } from "../config/broker-config.ts";
import { advertised } from "../config/listener-config.ts";
import type { Environment } from "../environment.ts";

/**
 * Version of the framed protocol between brokers. It never changes, because a broker accepts
 * only a peer with the same number. New features raise the feature level instead.
 */
const PEER_PROTOCOL_VERSION = 1;

interface PeersOptions {
  readonly environment: Pick<
    Environment,
    "steadyTime" | "random" | "logger" | "featureLevels" | "openPeerLink"
  >;
  readonly config: BrokerConfig;
  readonly incarnation: string;
  readonly logs: LogStore;
  readonly runs: EarlierRuns;
  readonly witnessRecord: WitnessRecord;
  readonly store: KeyValueStore;
  readonly checkHello: (hello: PeerHello) => string | undefined;
  readonly onGroupFailed: (group: GroupNumber, failure: GroupFailure) => void;
}

/**
 * A broker's connections to the other brokers, and the Raft groups that use them. A connection
 * begins with a "hello" from each side, which names its cluster, data directory and feature levels.
 */
export class Peers {
  readonly hub: PeerHub;
  readonly raftHost: RaftHost;
  readonly relayTunnels: RelayTunnels | undefined;
  /** Differs at each start. */
  readonly incarnation: string;
  readonly witnessKeeper: WitnessKeeper;
  readonly #config: BrokerConfig;
  /** Detects brokers that run on an outdated copy of their directory, such as a backup. */
  readonly #olderCopies: OlderCopies;
  /** Detects a copy from within a run, which has the same count of starts. */
  readonly #witness: Witness;
  /** Holds this broker back until a peer has checked that it runs on no such copy. */
  readonly #witnessWait: WitnessWait;
  readonly #confirmations: ConfirmationGossip;
  readonly #runs: EarlierRuns;
  readonly #audits: ReplicaAudits;
  #identity: BrokerIdentity | undefined;
  readonly #directories = new DirectoryCheck();
  readonly #addressBook: AddressBook;
  readonly #timers: Timers;
  #addressTimer: Timer | undefined;
  /** The address at which other brokers can connect; known once the broker listens. */
  #ownAddress: PeerAddress | undefined;
  #image = emptyImage();
  readonly #featureLevels: FeatureLevels;
  readonly #claims = new Map<BrokerId, BuildClaim>();

  constructor(options: PeersOptions) {
    const { environment, config, incarnation, logs, checkHello } = options;
    const { steadyTime, logger } = environment;
    const self = brokerId(config.nodeId);
    const { host, port, tls } = config.listeners.peer;
    this.#config = config;
    this.#featureLevels = environment.featureLevels;
    this.incarnation = incarnation;
    this.#timers = steadyTime.timers;
    this.#addressBook = new AddressBook(self, config.seeds, (broker) => this.isUp(broker));
    const seeds = config.seeds.map((seed) => brokerId(seed.brokerId));
    this.#olderCopies = new OlderCopies({
      self,
      incarnation,
      voters: seeds.length === 0 ? [self] : seeds,
      marks: options.witnessRecord.marks,
      clock: steadyTime.clock,
      logger: logger.child({ part: "formation" }),
    });
    this.#runs = options.runs;
    this.#witness = new Witness({
      self,
      incarnation,
      logger: logger.child({ part: "formation" }),
      onFinding: () => this.#handleFinding(),
    });
    const link = environment.openPeerLink({ host, port, tls, limits: peerLimitsOf(config) });
    this.relayTunnels = link.relayTunnels;
    this.hub = new PeerHub({
      self,
      link,
      timers: steadyTime.timers,
      logger: logger.child({ part: "peers" }),
      // Random, so that a late answer to the previous process matches no call of this one.
      firstCorrelation: Number.parseInt(incarnation.slice(0, 8), 16),
      checkHello: (hello) => checkHello(hello) ?? this.#admit(hello),
      isMember: (broker) => this.#addressBook.isMember(broker),
    });
    this.raftHost = this.#createRaftHost(options);
    const { witnessRecord: stored } = options;
    const shared = { ...steadyTime, stored, hub: this.hub, image: () => this.#image };
    this.#witnessWait = new WitnessWait({
      ...shared,
      marks: () => this.#witness.marks,
      self,
      logger: logger.child({ part: "formation" }),
      accepts: (hello) => this.#checkDirectory(hello) === undefined,
      // Deferred, because the check may end in the middle of a handshake.
      onChecked: () => this.#timers.endOfTurn(() => this.#takePart()),
    });
    this.witnessKeeper = new WitnessKeeper({
      ...shared,
      marks: () => this.#olderCopies.storedMarks.mergedWith(this.#witnessWait.marksToStore),
      store: options.store,
      isChecked: () => this.#witnessWait.isChecked,
      // A peer that cannot reach a third broker learns its marks this way.
      onChange: () => this.#confirmations.spread(),
    });
    this.#confirmations = this.#createConfirmations(logs);
    this.#audits = new ReplicaAudits({
      hub: this.hub,
      host: this.raftHost,
      logs,
      timers: this.#timers,
      logger: logger.child({ part: "audit" }),
      image: () => this.#image,
    });
    this.hub.attach(this.raftHost);
    this.hub.listen({ onPeerUp: (peer, hello) => void this.#claims.set(peer, claimOf(hello)) });
  }

  /**
   * Listens, then connects to the seeds and to the brokers of the stored metadata. Listening comes
   * first so that the hello can carry the bound port: a broker that does not know this one yet
   * needs it to connect back. Resolves with that port.
   */
  async start(identity: BrokerIdentity, stored = emptyImage()): Promise<number> {
    this.#image = stored;
    this.#olderCopies.follow(stored);
    this.#audits.start();
    this.introduce(identity);
    const { port } = await this.hub.start();
    this.#ownAddress = advertised(this.#config.listeners.peer, port);
    this.introduce(identity);
    this.follow(stored);
    this.#scheduleAddressTick();
    return port;
  }

  stop(): Promise<void> {
    this.#addressTimer?.cancel();
    this.#confirmations.stop();
    this.#witnessWait.stop();
    this.#audits.stop();
    return this.hub.stop();
  }

  /** Sets the hello that this broker sends to others. Called again once the cluster is known. */
  introduce(identity: BrokerIdentity): void {
    this.#identity = identity;
    const directory = { brokerId: brokerId(identity.brokerId), directoryId: identity.directoryId };
    const hello = {
      protocolVersion: PEER_PROTOCOL_VERSION,
      clusterId: identity.clusterId,
      ...directory,
      firstEpoch: firstEpochOf(this.#image, directory),
      incarnation: this.incarnation,
      address: this.#ownAddress,
      featureLevels: this.#featureLevels,
      registeredStarts: this.#olderCopies.registeredStarts,
      earlierRuns: this.#runs.list.length === 0 ? undefined : this.#runs.list,
      rolledBack: this.#witness.rolledBack,
    };
    this.#claims.set(hello.brokerId, claimOf(hello));
    this.hub.link.setHello(hello);
  }

  /** Takes new metadata: updates the hello, and connects to the seeds and registered brokers. */
  follow(image: MetadataImage): void {
    this.#image = image;
    this.#olderCopies.follow(image);
    this.#addressBook.follow(image);
    this.#witnessWait.follow(image);
    this.witnessKeeper.saveSoon();
    if (this.#identity !== undefined) this.introduce(this.#identity);
    this.#dial();
  }

  /** The feature levels that each broker, this one included, claimed in its latest hello. */
  get claims(): ReadonlyMap<BrokerId, BuildClaim> {
    return this.#claims;
  }

  /** Whether a peer has accepted this start, and it needs no further check. */
  get isAdmitted(): boolean {
    return this.#witnessWait.isChecked && this.hub.peersUp().size > 0;
  }

  /** Which restarted brokers wait for which others, and the way out. */
  get waits(): readonly string[] {
    return this.#witnessWait.waits;
  }

  /** Why handshakes with other brokers fail, with which seeds, and who waits for whom. */
  refusals(): readonly string[] {
    const refusing = this.#config.seeds.filter((seed) =>
      this.hub.isRejected(brokerId(seed.brokerId)),
    );
    const seeds = refusing.map((seed) => `seed ${seed.brokerId} and this broker refuse each other`);
    const rejections = this.hub.rejections().map((text) => explainRefusal(text, this.#image));
    return [...new Set(rejections), ...seeds, ...this.waits];
  }

  isUp(broker: BrokerId): boolean {
    return this.hub.link.isUp(broker);
  }

  #createRaftHost({ environment, config, logs, onGroupFailed }: PeersOptions): RaftHost {
    const { steadyTime, random, logger } = environment;
    return new RaftHost({
      brokerId: brokerId(config.nodeId),
      ...steadyTime,
      random,
      storage: logs,
      codec: frameCodec,
      peers: this.hub.link,
      logger: logger.child({ part: "raft" }),
      ...config.raft,
      onGroupFailed: (group, failure) => {
        if (failure.isContradiction === true) this.#audits.contradict(group, failure.reason);
        onGroupFailed(group, failure);
      },
      takesPart: () => this.#witnessWait.isChecked,
      onDurable: () => this.#confirmations.confirm(),
      // A full disk stops only clients' records. Those of the controller and of consumer groups are
      // small, and some of them free space.
      takesRecords: (group, urgency, comingBytes) =>
        logs.takesRecords(urgency, comingBytes) ||
        logs.group(group)?.descriptor.kind !== "partition",
      holdsEntries: (group, leader) => this.#audits.holds(group, leader),
      mayTruncate: (group, fromIndex) => this.#audits.mayTruncate(group, fromIndex),
    });
  }

  #createConfirmations(logs: LogStore): ConfirmationGossip {
    const { hub, incarnation } = this;
    return new ConfirmationGossip({
      self: brokerId(this.#config.nodeId),
      hub,
      witness: this.#witness,
      storedMarks: this.#olderCopies.storedMarks,
      timers: this.#timers,
      isAdmitted: () => this.isAdmitted,
      onMarks: (from, { isFinding }) => {
        this.witnessKeeper.saveSoon();
        if (isFinding) this.#handleFinding();
        this.#witnessWait.hearFrom(from);
      },
      beginRun: () => this.#runs.begin(incarnation),
      own: () => ({
        brokerId: this.#config.nodeId,
        directoryId: present(this.#identity, "identity").directoryId,
        incarnation,
        syncedBatch: logs.syncedBatch,
        earlierRuns: this.#runs.list,
      }),
    });
  }

  #takePart(): void {
    for (const peer of this.hub.peersUp().keys()) this.raftHost.onPeerUp(peer);
    this.witnessKeeper.save();
    this.#confirmations.confirm();
  }

  /** The hello changes at once, since the refusal carries it. The rest waits for the handshake's end. */
  #handleFinding(): void {
    if (this.#identity !== undefined) this.introduce(this.#identity);
    this.#timers.endOfTurn(() => {
      this.#dial();
      this.#confirmations.spread();
    });
  }

  #dial(): void {
    this.hub.setPeers(this.#addressBook.addresses());
  }

  /** Periodically moves on to the next known address of each broker that is not connected. */
  #scheduleAddressTick(): void {
    this.#addressTimer = afterPeriod(this.#timers, ADDRESS_TICK_MS, () => {
      if (this.#addressBook.tick()) this.#dial();
      this.#scheduleAddressTick();
    });
  }

  /** Returns why a broker is refused. Otherwise notes the address in its hello. */
  #admit(hello: PeerHello): string | undefined {
    const refusal = this.#checkDirectory(hello) ?? this.#checkBuild(hello);
    this.#witnessWait.meet(hello, { isOlderCopy: refusal === olderCopyRefusal(hello.brokerId) });
    // Dialling is deferred, because the link calls this in the middle of a handshake.
    if (refusal === undefined && this.#addressBook.hear(hello)) {
      this.#timers.endOfTurn(() => this.#dial());
    }
    return refusal;
  }

  /** Refuses a broker whose data directory may lack votes or records that it once had. */
  #checkDirectory(hello: PeerHello): string | undefined {
    const refusal = this.#directories.check(this.#image, hello) ?? this.#witness.check(hello);
    const { directoryId } = this.#image.brokers.get(hello.brokerId) ?? hello;
    // A new directory counts its starts from the beginning, and would look like an outdated copy.
    if (refusal !== undefined || directoryId !== hello.directoryId) return refusal;
    return this.#olderCopies.check(hello);
  }

  /** Refuses a broker of too old a release before it receives messages that it cannot read. */
  #checkBuild(hello: PeerHello): string | undefined {
    const peer = { brokerId: hello.brokerId, build: claimOf(hello).featureLevels };
    return refusePeer(peer, this.#featureLevels, this.#image);
  }
}

function claimOf({ incarnation, featureLevels = FIRST_FEATURE_LEVELS }: PeerHello): BuildClaim {
  return { incarnation, featureLevels };
}

function peerLimitsOf({ limits, buffers }: BrokerConfig): Partial<TcpLimits> {
  return {
    greetingCountMax: limits.peerHandshakes,
    handshakeTimeoutMs: limits.peerHandshakeMs,
    messageBytesMax: limits.peerMessageBytes,
    uncountedBytesMax: buffers.peerGarbageBytes,
  };
}
