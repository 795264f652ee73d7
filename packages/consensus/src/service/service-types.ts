import type { AbortOptions, NodeId, Startable, TypedEvents } from '@mycelium/interface'
import type { DecisionCertificate } from '../core/certificate.ts'
import type { Evidence } from '../core/evidence.ts'
import type { Lineage } from '../core/lineage.ts'
import type { PeerAddress } from './host.ts'

export interface CommandContext {
  /** The peer ID of the member that submitted the command. No other member can forge it. */
  readonly proposer: NodeId
}

/**
 * A deterministic state machine. States and commands are JSON values. Both functions must be
 * synchronous, and may depend only on their arguments.
 */
export interface StateMachineInit<State, Command, Result> {
  /** The first state, an object or array. It is the same on all members, and never changes. */
  readonly initial: State
  /**
   * Returns whether a command is allowed in a state, without changing either. Throwing rejects it
   * too. A Byzantine member can submit any JSON value, whatever the type `Command` says.
   *
   * @default allows every command
   */
  readonly approve?: (state: State, command: Command, context: CommandContext) => boolean
  /**
   * Changes `state` in place. What it returns is the `result` of `submit`. It runs several times
   * for each command, on copies of the state, so it must have no other effect. Throwing rejects
   * the command.
   */
  readonly apply: (state: State, command: Command, context: CommandContext) => Result
  /**
   * Makes a command cost time by what it reads and changes, and not by the size of the state.
   * `approve` and `apply` then get a proxy of the state, which `structuredClone` refuses. It is
   * chosen when the group is founded, is the same on all members, and never changes.
   *
   * @default false
   */
  readonly incremental?: boolean
}

export interface ConsensusServiceInit<State, Command, Result = void> extends StateMachineInit<
  State,
  Command,
  Result
> {
  /** This member's votes, log and state. It may be lost, but must never be copied or restored. */
  readonly directory: string
  /** All 1 to 31 members, including this host. Their IDs are the same everywhere, for good. */
  readonly members: readonly PeerAddress[]
  /**
   * The group's name, which is part of its libp2p protocol. Each group of a host needs its own.
   * @default 'default'
   */
  readonly name?: string
  /**
   * The base view timeout, as in `createConsensus`.
   * @default 1000
   */
  readonly viewMs?: number
  /**
   * The last height of each log that has lost its quorum for good, oldest first. The group goes on
   * in a new log, from the state at the last of these heights. To add one, take the greatest
   * `status.height` of the members, and restart them all with it. It stays for every later start.
   *
   * @default []
   */
  readonly refoundedAt?: readonly (bigint | number)[]
}

/** The commands of one member that were decided together. */
export interface StateChange<Command> extends CommandContext {
  readonly height: bigint
  readonly commands: readonly Command[]
  /** Its entry is the JSON `{ commands, state }`, with the hash of the new state. */
  readonly certificate: DecisionCertificate
}

/** The proof that a command has taken effect, with what `apply` returned for it. */
export interface Receipt<Result> extends Pick<StateChange<unknown>, 'height' | 'certificate'> {
  readonly result: Result
}

export interface ConsensusServiceStatus {
  /**
   * A `founding` member does not know the genesis yet. A `rejoining` one has lost its directory,
   * and does not vote until the others have decided its new vote key.
   */
  readonly phase: 'stopped' | 'founding' | 'rejoining' | 'voting' | 'failed'
  /** The height up to which `state` includes all commands. */
  readonly height: bigint
  /** The members that are not connected or have another configuration, each with the reason. */
  readonly unreachable: Readonly<Record<NodeId, string>>
}

export interface ConsensusServiceEvents<Command> {
  /** `state` has changed. It is not emitted for what a start reads from the directory. */
  change: StateChange<Command>
  /** A member has signed proof of its own Byzantine fault. */
  evidence: Evidence
  /** The service has failed, and calls reject. Without a listener, this is a process warning. */
  error: Error
  /**
   * This member has rejected commands that their proposer claimed to be valid. One of the two is
   * faulty or has other rules. Without a listener, the first one is a process warning.
   */
  'approve:error': Error
}

/** One member of a BFT replicated state machine. It starts and stops with its libp2p host. */
export interface ConsensusService<State, Command, Result = void>
  extends Startable, TypedEvents<ConsensusServiceEvents<Command>> {
  /** This member's latest state, deeply frozen. It may lag until `ready` catches up. */
  readonly state: Readonly<State>
  readonly status: ConsensusServiceStatus
  /**
   * Resolves when this member votes, and `state` includes every command that any member had
   * acknowledged before the call. It needs a quorum, and costs one height.
   */
  ready(options?: AbortOptions): Promise<void>
  /**
   * Resolves when the command is decided and applied here. It waits for a quorum, and checks the
   * command again whenever another member's came first. It takes effect at most once. After an
   * abort or `ERR_CONSENSUS_CLOSED` it may still take effect.
   *
   * Rejects with `ERR_CONSENSUS_REJECTED` if the latest state does not allow it, and with
   * `ERR_CONSENSUS_BUSY` if 1,024 calls wait.
   */
  submit(command: Command, options?: AbortOptions): Promise<Receipt<Result>>
  /**
   * Returns the membership history, with which anyone can verify a certificate. It throws
   * `ERR_CONSENSUS_CLOSED` unless the phase is `voting` or `rejoining`.
   */
  lineage(): Lineage
}
