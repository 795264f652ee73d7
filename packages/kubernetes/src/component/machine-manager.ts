import { join } from 'node:path'
import { NotReadyError, readStateFile, writeStateFile } from '@mycelium/component'
import { jsonOf } from '../core/setup.ts'
import { ENABLED_FILE } from './commands.ts'
import type { Context, Enabled } from './context.ts'
import { clearHost } from './host.ts'
import { PeerRpc } from './peer-rpc.ts'
import { RunningMachine } from './reconciler/machine.ts'
import { RosterStore } from './store.ts'

/** Starts and stops this machine's part of the cluster, and remembers it across restarts. */
export class MachineManager implements AsyncDisposable {
  readonly context: Context
  readonly roster: RosterStore
  readonly peers: PeerRpc
  readonly #file: string
  readonly #stop = new AbortController()
  /** Aborts when the node stops. */
  readonly stopped: AbortSignal = this.#stop.signal
  /** The settings with which Kubernetes is enabled here, if it is. */
  enabled: Enabled | undefined
  machine: RunningMachine | undefined

  constructor(context: Context) {
    this.context = context
    this.roster = new RosterStore(context)
    this.peers = new PeerRpc(context, this.roster)
    this.#file = join(context.folder, ENABLED_FILE)
  }

  /** Starts the machine if it was enabled before the daemon last stopped. */
  async start(): Promise<void> {
    const bytes = await readStateFile(this.#file)
    const enabled = bytes && (JSON.parse(Buffer.from(bytes).toString()) as Enabled)
    // A node with a new key is a different member, which is not in the cluster yet.
    if (enabled?.node === this.context.membership.node) this.#begin(enabled)
  }

  /** Saves the settings and starts the machine. */
  async enable(enabled: Enabled): Promise<void> {
    await writeStateFile(this.#file, jsonOf(enabled))
    this.stopped.throwIfAborted()
    this.#begin(enabled)
  }

  /** Saves the settings of a running machine, and opens or closes its API to other computers. */
  async expose(enabled: Enabled & { readonly isExposed: boolean }): Promise<void> {
    await writeStateFile(this.#file, jsonOf(enabled))
    this.enabled = enabled
    await this.machine?.expose(enabled.isExposed)
  }

  /** Stops the machine, if it is enabled, and removes what it has left on the host. */
  async disable(): Promise<void> {
    if (this.enabled === undefined) return
    await this.machine?.remove()
    await clearHost(this.context.folder, this.enabled.binaries)
    this.enabled = this.machine = undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new NotReadyError('the node is stopping'))
    await this.machine?.stop()
    await this.roster[Symbol.asyncDispose]()
  }

  #begin(machine: Enabled): void {
    const { context, roster, peers } = this
    this.enabled = machine
    this.machine = new RunningMachine({ context, roster, peers, machine })
  }
}
