/** Carries the requests for copies of VM disks between nodes. A channel is for one copy. */
import {
  CallClient,
  type CallMessage,
  codeOf,
  type HeavyWork,
  NotReadyError,
  serveCalls,
} from '@mycelium/component'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import type { BulkChannel, Clock, NodeId } from '@mycelium/interface'
import { pause, within } from '@mycelium/interface/system'
import type { VmDefinition } from '../definition.ts'
import type { VmManager } from '../vm-manager.ts'
import { copyNameOf, LocalCopy } from './local-copies.ts'
import type { CopyRequest } from '../../host-protocol/snapshot-requests.ts'

/** The channel purpose, followed by the VM's name and the name of its directory. */
const PREFIX = 'vm-snapshots/1/'
const OPEN_MS_MAX = 5_000
const RETRY_MS = 250
/** What a host answers while a disk passes between its daemon and a host process. */
const TRANSIENT = ['ERR_NODE_NOT_READY', 'ERR_VOLUME_LOCKED', 'ERR_VOLUME_CLOSED']

/** A caller repeats a request after this code, since a host may not yet know it as a full node. */
const refuse = ({ message }: Error): Promise<never> => Promise.reject(new NotReadyError(message))

export const DISK_REQUESTS = new PeerChannel({
  name: PREFIX,
  summary: 'read, write, compare, snapshot and roll back the local copy of the disk of a VM',
  callers: 'full-nodes',
  refusal: 'only full nodes may use the disks of VMs',
  refuse: (channel, error) => serveCalls(channel, () => refuse(error)),
})

export interface CopyRpcDeps extends PeerChannelDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly vms: VmManager
  readonly heavyWork?: HeavyWork | undefined
  readonly isAuthority: (node: NodeId) => boolean
  readonly isReachable: (node: NodeId) => boolean
}

/** A connection to one host's copy. */
export interface CopyLink extends Disposable {
  ask(request: CopyRequest, signal: AbortSignal, bytes?: Uint8Array): Promise<CallMessage>
}

/** Connects to the copy on a node, which may be this one. */
export async function connectCopy(
  { self, vms, channels, heavyWork }: CopyRpcDeps,
  { vm, node }: { readonly vm: VmDefinition; readonly node: NodeId },
  signal: AbortSignal,
): Promise<CopyLink> {
  const name = copyNameOf(vm)
  if (node === self) {
    const copy = new LocalCopy(vms, self, name, heavyWork)
    return {
      ask: (value, until, bytes = new Uint8Array()) => copy.perform({ value, bytes }, until),
      [Symbol.dispose]: () => copy[Symbol.dispose](),
    }
  }
  const channel = await within(OPEN_MS_MAX, signal, (until) =>
    channels.open(node, `${PREFIX}${name.vm}/${name.folder}`, { signal: until }),
  ).catch((cause: unknown) => {
    signal.throwIfAborted()
    throw new NotReadyError('it does not answer', { cause })
  })
  const client = new CallClient(channel)
  return {
    ask: (value, until, bytes) =>
      client.call({ value, ...(bytes && { bytes }) }, { signal: until }),
    [Symbol.dispose]: () => client[Symbol.dispose](),
  }
}

/**
 * Sends one idempotent request, and returns the value of its response.
 * @param patienceMs - how long to repeat it while a reachable host is not ready for it
 */
export async function askCopy(
  deps: CopyRpcDeps,
  copy: { readonly vm: VmDefinition; readonly node: NodeId },
  request: CopyRequest,
  { signal, patienceMs }: { readonly signal: AbortSignal; readonly patienceMs: number },
): Promise<unknown> {
  const { clock, isReachable } = deps
  const askOnce = async (): Promise<unknown> => {
    using link = await connectCopy(deps, copy, signal)
    return (await link.ask(request, signal)).value
  }
  for (const until = clock.now() + patienceMs; ; await pause(RETRY_MS, signal, clock)) {
    signal.throwIfAborted()
    if (!isReachable(copy.node)) throw new NotReadyError('it is unreachable')
    try {
      return await askOnce()
    } catch (error) {
      if (!isTransient(error) || clock.now() >= until) throw error
    }
  }
}

export const isTransient = (error: unknown): boolean => TRANSIENT.includes(codeOf(error))

/** Serves a channel of {@link DISK_REQUESTS} until it ends. */
export async function serveCopy(deps: CopyRpcDeps, channel: BulkChannel): Promise<void> {
  const [vm = '', folder = ''] = channel.purpose.slice(PREFIX.length).split('/')
  using copy = new LocalCopy(deps.vms, deps.self, { vm, folder }, deps.heavyWork)
  await serveCalls(channel, async (request, signal) => {
    // A channel may outlast the caller's time as a full node.
    const refusal = DISK_REQUESTS.refusalOf(deps, channel.remote)
    return await (refusal ? refuse(refusal) : copy.perform(request, signal))
  })
}
