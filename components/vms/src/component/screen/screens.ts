/** Connects a daemon to the screen of a VM, through the daemon of the node that runs it. */
import { once } from 'node:events'
import { addAbortSignal, type Duplex } from 'node:stream'
import {
  type ActorOptions,
  ForbiddenError,
  type HandlerOptions,
  isFullNode,
  NotReadyError,
  relay,
  UsageError,
} from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { PeerChannel } from '@mycelium/component/peers'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { ChannelStream } from '@mycelium/lan'
import { definitionOf } from '../store.ts'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import { checkHasScreen } from './no-screen.ts'
import { screenPurpose } from '../../host-protocol/purposes.ts'
import { leadToScreen } from '../../host-protocol/screen-channel.ts'

/** The channel purpose. It does not begin with `vm/`, so VM host processes cannot open it. */
const PREFIX = 'vm-screen/1/'
const POLL_INTERVAL_MS = 250
/** How long the node that runs a VM may fail to connect, before the caller is told why. */
const CONNECT_MS_MAX = 15_000
const FULL_NODES = 'only full nodes open the screen of a VM on another node'

export const SCREENS = new PeerChannel({
  name: PREFIX,
  summary: 'see and control the screen of any guest on the node',
  callers: 'full-nodes',
  refusal: FULL_NODES,
})

type Call = Required<HandlerOptions> & ActorOptions

export class Screens implements Disposable {
  readonly #deps: VmManagerDeps
  readonly #vms: VmManager
  readonly #stopped = new AbortController()

  constructor(deps: VmManagerDeps, vms: VmManager) {
    this.#deps = deps
    this.#vms = vms
  }

  /** Serves the screens of local VMs to other nodes, until this object is disposed of. */
  start(): void {
    const [deps, { signal }] = [this.#deps, this.#stopped]
    const serve = async (channel: BulkChannel): Promise<void> => {
      const { name } = await definitionOf(this.#vms, channel.purpose.slice(PREFIX.length))
      leadToScreen(channel, await this.#connect(name, deps.membership.node, signal))
    }
    void SCREENS.serve(deps, serve, signal)
  }

  /** Handles `vm.screen`. */
  async relay({ name }: { readonly name: string }, call: Call): Promise<Record<string, never>> {
    const { clock, membership } = this.#deps
    const ended = AbortSignal.any([call.signal, this.#stopped.signal])
    await this.#vms.untilKnown(call)
    for (let since = clock.now(); !ended.aborted; await pause(POLL_INTERVAL_MS, ended, clock)) {
      const { active, view } = await this.#vms.leases.view(name)
      await this.#checkVm(name, call)
      if (active === undefined) {
        since = clock.now()
        continue
      }
      if (active !== membership.node && !isFullNode(this.#deps)) throw new UsageError(FULL_NODES)
      const moved = new AbortController()
      const signal = AbortSignal.any([ended, moved.signal])
      void this.#untilMoved(name, view.epoch, signal).then(() => moved.abort())
      try {
        const screen = await this.#connect(name, active, signal)
        // A screen breaks off at each takeover and reboot, which is its normal end.
        await relay(call.conversation, screen, { signal }).catch(() => {})
        break
      } catch (cause) {
        if (signal.aborted || clock.now() - since < CONNECT_MS_MAX) continue
        throw new NotReadyError(`${active} does not show ${name}: ${messageOf(cause)}`, { cause })
      } finally {
        moved.abort()
      }
    }
    return {}
  }

  [Symbol.dispose](): void {
    this.#stopped.abort(new Error('the node stops'))
  }

  /** The name may pass to a VM of another namespace while a caller waits. */
  async #checkVm(name: string, { actor }: Call): Promise<void> {
    const vm = await definitionOf(this.#vms, name)
    if (actor && actor.namespace !== (vm.namespace ?? DEFAULT_NAMESPACE))
      throw new ForbiddenError(`${name} is not in the namespace ${actor.namespace}`)
    checkHasScreen(vm)
  }

  /** A machine that loses power closes no channel, so this watches the lease. Never rejects. */
  async #untilMoved(name: string, epoch: bigint, signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await pause(POLL_INTERVAL_MS, signal, this.#deps.clock)) {
      // The guest runs on while its lease cannot be read.
      const now = await this.#vms.leases.view(name).catch(() => undefined)
      if (now && now.view.epoch !== epoch) return
    }
  }

  async #connect(name: string, node: NodeId, signal: AbortSignal): Promise<Duplex> {
    const { channels, membership } = this.#deps
    const channel = await (node === membership.node
      ? this.#vms.hosts.open(name, screenPurpose(name), signal)
      : channels.open(node, PREFIX + name, { signal }))
    // The stream may fail before the caller has added an error listener.
    const screen = addAbortSignal(signal, new ChannelStream(channel)).on('error', () => {})
    const late = setTimeout(() => screen.destroy(new Error('it timed out')), CONNECT_MS_MAX)
    await once(screen, 'connect').finally(() => clearTimeout(late))
    return screen
  }
}
