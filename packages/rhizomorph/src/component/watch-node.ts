import { lookup } from 'node:dns/promises'
import {
  type Clock,
  type MessageTransport,
  type MonotonicMs,
  type NodeId,
  TransportRefusedError,
} from '@mycelium/interface'
import {
  decodeAnswer,
  encodeRequest,
  NOT_UNDERSTOOD,
  PROBES_VERSION,
} from '../introduction-wire.ts'
import { targetsElsewhere } from '../probe-targets.ts'
import { type ProbeTarget, watchMachine, type WatchMachineInit } from '../watch-machine.ts'

/** The pause before a node that is down, or gave no answer, is asked for its addresses again. */
const ASK_AGAIN_MS = 1_000

export interface NodeWatchDeps {
  readonly clock: Clock
  /** The transport on which nodes introduce their links. */
  readonly transport: MessageTransport
  readonly changed: (isDown: boolean) => void
}

export interface NodeWatchInit extends WatchMachineInit {
  /**
   * Returns when a message of the node last arrived.
   * @default never, so that the machine is probed every `quietMs`
   */
  readonly heardAt?: () => MonotonicMs | undefined
  /** Takes a function to call when `heardAt` has changed, in place of an earlier one. */
  readonly onHeard?: (listener: () => void) => void
  /** Called whenever the node's kernel has answered a probe. */
  readonly answered?: () => void
}

/** Asks a node where it accepts links, and watches its machine by probing that port. */
export function watchNode(deps: NodeWatchDeps, node: NodeId, init: NodeWatchInit): void {
  const { clock, transport, changed } = deps
  const {
    signal,
    heardAt = () => undefined,
    onHeard = () => {},
    answered = () => {},
    ...times
  } = init
  let watch = { key: '', ended: new AbortController() }
  let isDown = false
  let asked = 0
  let cancelTimer = (): void => {}

  const askLater = (): void => {
    cancelTimer()
    if (!signal.aborted) cancelTimer = clock.schedule(clock.now() + ASK_AGAIN_MS, () => void ask())
  }
  const report = (isDownNow: boolean): void => {
    if (isDownNow) askLater() // It may only have moved to other addresses.
    if (isDownNow !== isDown) changed((isDown = isDownNow))
  }
  const endWatch = (nextKey: string): void => {
    watch.ended.abort()
    watch = { key: nextKey, ended: new AbortController() }
    report(false)
  }
  const ask = async (): Promise<void> => {
    const number = ++asked
    const targets = await targetsOf(transport, node).catch(() => undefined)
    if (signal.aborted || number !== asked) return
    if (targets === undefined) return askLater()
    const key = JSON.stringify(targets)
    if (key === watch.key) return
    endWatch(key)
    if (targets.length === 0 || signal.aborted) return
    watchMachine(
      { clock, targets: () => targets, changed: report, heardAt, onHeard, answered },
      { ...times, signal: watch.ended.signal },
    )
  }

  if (signal.aborted) return
  signal.addEventListener('abort', () => {
    cancelTimer()
    watch.ended.abort()
  })
  // A daemon that has restarted may listen on another port, so the old one proves nothing.
  const onUp = ({ detail }: { readonly detail: { readonly peer: NodeId } }): void => {
    if (detail.peer !== node) return
    endWatch('')
    void ask()
  }
  transport.addEventListener('peer:up', onUp, { signal })
  void ask()
}

/** Returns the ports to probe, which are none for a node of an older release. */
async function targetsOf(
  transport: MessageTransport,
  node: NodeId,
): Promise<readonly ProbeTarget[]> {
  const question = encodeRequest({ op: 'where', version: PROBES_VERSION })
  const answer = await transport.request(node, question).catch((error: unknown) => {
    const isOld = error instanceof TransportRefusedError && error.remoteCode === NOT_UNDERSTOOD
    if (!isOld) throw error
  })
  if (answer === undefined) return []
  const { hosts, port, probes } = decodeAnswer(answer)
  if (probes !== true) return []
  const found = await Promise.allSettled(hosts.map((host) => lookup(host, { all: true })))
  const addresses = found.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
  const unique = [...new Set(addresses.map(({ address }) => address))].toSorted()
  return targetsElsewhere(unique.map((host) => ({ host, port })))
}
