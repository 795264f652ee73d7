import type { AuditEntry, RevocationReason } from '@mycelium/identity'
import type { Clock, Logger, NodeId, Random } from '@mycelium/interface'
import type { HandlerOptions } from '../commands/command-spec.ts'
import type { Component } from '../contract/component.ts'
import type { NewEvent } from '../core/history.ts'
import type { NodeContext } from '../contract/node-context.ts'
import type { RemoteCaller } from '../commands/remote-caller.ts'
import type { Fault } from '../contract/running-component.ts'

export interface TestNetworkDeps {
  /**
   * The clock of all nodes. The network never advances it.
   * @default the system's
   */
  readonly clock?: Clock
  /**
   * The source of the nodes' keys, and the `random` of their components.
   * @default the system's
   */
  readonly random?: Random
  /**
   * Receives the log of all nodes. Each entry has the field `testNode`, the index of its node.
   * @default none
   */
  readonly logger?: Logger
}

export type TestNodeType = 'full' | 'light'

export interface TestNetworkInit {
  /** The components of each node, each after those that it needs. `state` is always there. */
  readonly components: readonly Component[]
  /**
   * The first nodes. The first one founds the network, and must be a full node.
   * @default one full node
   */
  readonly nodes?: readonly TestNodeType[]
  /**
   * The settings of all nodes: those of the components, and `allowedDirectories`.
   * @default the components' defaults
   */
  readonly settings?: Readonly<Record<string, unknown>>
  /**
   * Returns members to add to a component's context or to replace in it, such as `releases`. It is
   * called whenever a node creates a component.
   * @default none
   */
  readonly extendContext?: ((context: NodeContext) => Partial<NodeContext>) | undefined
}

export interface TestNetwork extends AsyncDisposable {
  /** The nodes in the order in which they joined, including the revoked ones. */
  readonly nodes: readonly TestNode[]
  /** Admits and starts another node. A network has at most 8. */
  add(type: TestNodeType): Promise<TestNode>
  /**
   * Has another full node revoke this one. The revoked node keeps running without its links, and
   * its `isSelfRevoked` is true.
   */
  revoke(node: TestNode, reason?: RevocationReason): Promise<void>
}

export interface TestCallOptions extends HandlerOptions {
  /** A caller from the network. Without one, the command has the rights of the admin socket. */
  readonly caller?: RemoteCaller
}

/** What a command line has printed for people, and its exit code. */
export interface TestOutput {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

export interface TestNode {
  readonly id: NodeId
  /** The entries of its audit log. */
  readonly audit: readonly AuditEntry[]
  /** The events that it has reported for the history. */
  readonly events: readonly NewEvent[]
  /** Validates, authorizes, runs and audits a command of a component, as a daemon does. */
  call(name: string, input?: object, options?: TestCallOptions): Promise<unknown>
  /**
   * Runs the words after `mycelium` in this process, through an admin socket of this node. Rejects
   * with the error that the program would print.
   */
  run(...words: readonly string[]): Promise<TestOutput>
  /** Returns the rows that its components add to `mycelium status`, each as `LABEL: TEXT`. */
  status(): Promise<readonly string[]>
  /** Starts the named components, keeps them running, and returns a context that needs them. */
  contextWith<Needs extends object>(needs: readonly string[]): Promise<NodeContext & Needs>
  /** Returns the faults and warnings that its components report now. */
  problems(): readonly Fault[]
  /** Cuts it off from the other nodes, the shared state and the grantor of leases. */
  disconnect(): void
  connect(): Promise<void>
  /** Ends it as a power failure does: nobody hears of it, and its leases have to expire. */
  kill(): Promise<void>
  /** Like `kill`, but first lets its components prepare in `beforeStop`. */
  stop(): Promise<void>
  /** Starts it again after `kill` or `stop`, with the same key and files. */
  start(): Promise<void>
}
