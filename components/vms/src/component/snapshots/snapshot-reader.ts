/** Reads a snapshot of a VM's disk from whichever host has it. */
import { type CallMessage, codeOf, NotReadyError, withRemedy } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { pause, within } from '@mycelium/interface/system'
import {
  createRemoteDisk,
  diskRequest,
  type OpenSnapshot,
  type SnapshotEntry,
} from '@mycelium/storage/component'
import { DiskMap } from '@mycelium/storage/core'
import type { VmDefinition } from '../definition.ts'
import { holdersOf, snapshotsByHost } from './host-snapshots.ts'
import { connectCopy, type CopyLink, type CopyRpcDeps } from './peer-rpc.ts'
import { changeBytesOf, type SnapshotRequest } from '../../host-protocol/snapshot-requests.ts'

/** How long a request is repeated, which outlasts a failover and a restart of a daemon. */
const PATIENCE_MS = 120_000
const REQUEST_MS_MAX = 60_000
const RETRY_MS = 500
/** The errors that the same host would give again. */
const FINAL = ['ERR_VOLUME_CORRUPT', 'ERR_VOLUME_IO', 'ERR_VOLUME_SNAPSHOT_NOT_FOUND']

type Taken = SnapshotEntry & { readonly sizeBytes: number }

/** Rejects with `ERR_NODE_NOT_READY` if no reachable host has the snapshot. */
export async function openSnapshot(
  deps: CopyRpcDeps,
  vm: VmDefinition,
  { id, name, sizeBytes }: Taken,
  signal: AbortSignal,
): Promise<OpenSnapshot> {
  const nodes = holdersOf(await snapshotsByHost(deps, vm, signal), id)
  if (nodes.length === 0) throw snapshotAway(vm, name)
  // A standby's disk and CPU are less busy, and the local copy needs no network.
  const { active } = await deps.vms.leases.view(vm.name)
  const rank = (node: NodeId): number => (node === active ? 2 : node === deps.self ? 0 : 1)
  const sources = new Sources(
    deps,
    vm,
    nodes.toSorted((one, other) => rank(one) - rank(other)),
  )
  const disk = createRemoteDisk({
    ...{ id: `${vm.name}@${name}`, sizeBytes, close: () => sources.close() },
    call: async ({ value }, options) => {
      const request = { type: 'read', id, request: diskRequest.parse(value) } as const
      return {
        value: undefined,
        bytes: new Uint8Array(),
        ...(await sources.ask(request, options?.signal)),
      }
    },
  })
  return {
    ...disk,
    changesSince: async (from, { signal: until = signal } = {}) => {
      const holders = holdersOf(await snapshotsByHost(deps, vm, until), from)
      const both = new Sources(
        deps,
        vm,
        holders.filter((node) => nodes.includes(node)),
      )
      const found = await both.ask({ type: 'changes', id, from }, until).catch(() => undefined)
      both.close()
      until.throwIfAborted()
      return found?.bytes && rangesIn(found.bytes, sizeBytes)
    },
  }
}

export function snapshotAway({ name: vm }: VmDefinition, snapshot: string): NotReadyError {
  return new NotReadyError(`no reachable machine has the snapshot ${snapshot} of ${vm}`, {
    fix: 'start the machines that took it. A full disk drops snapshots, and a new host has none',
  })
}

function rangesIn(bitmap: Uint8Array, sizeBytes: number): { offset: number; length: number }[] {
  const unitBytes = changeBytesOf(sizeBytes)
  const ranges: ReturnType<typeof rangesIn> = []
  for (const unit of DiskMap.decode(bitmap, sizeBytes, unitBytes, RangeError)) {
    const [last, offset] = [ranges.at(-1), unit * unitBytes]
    const length = Math.min(unitBytes, sizeBytes - offset)
    if (last && last.offset + last.length === offset) last.length += length
    else ranges.push({ offset, length })
  }
  return ranges
}

/** The hosts that have a snapshot. Requests go to the first, which moves to the end if it fails. */
class Sources {
  readonly #deps: CopyRpcDeps
  readonly #vm: VmDefinition
  readonly #closed = new AbortController()
  #nodes: readonly NodeId[]
  #link: Promise<CopyLink> | undefined

  constructor(deps: CopyRpcDeps, vm: VmDefinition, nodes: readonly NodeId[]) {
    this.#deps = deps
    this.#vm = vm
    this.#nodes = nodes
  }

  async ask(request: SnapshotRequest, given: AbortSignal | undefined): Promise<CallMessage> {
    const { clock } = this.#deps
    const signal = AbortSignal.any([this.#closed.signal, ...(given ? [given] : [])])
    const refused = new Set<NodeId>()
    for (const until = clock.now() + PATIENCE_MS; ; await pause(RETRY_MS, signal, clock)) {
      signal.throwIfAborted()
      const [node] = this.#nodes
      if (node === undefined) throw new NotReadyError('no host has both snapshots')
      const link = (this.#link ??= connectCopy(
        this.#deps,
        { vm: this.#vm, node },
        this.#closed.signal,
      ))
      try {
        return await within(REQUEST_MS_MAX, signal, async (end) => (await link).ask(request, end))
      } catch (cause) {
        signal.throwIfAborted()
        if (link === this.#link) this.#next(node)
        if (FINAL.includes(codeOf(cause))) refused.add(node)
        if (refused.size < this.#nodes.length && clock.now() < until) continue
        const problem = `a snapshot of ${this.#vm.name} cannot be read on ${node}`
        throw new NotReadyError(`${problem}: ${withRemedy(cause)}`, { cause })
      }
    }
  }

  close(): void {
    this.#closed.abort(new NotReadyError('the snapshot is closed'))
    this.#disconnect()
  }

  #next(failed: NodeId): void {
    this.#nodes = [...this.#nodes.filter((node) => node !== failed), failed]
    this.#disconnect()
  }

  #disconnect(): void {
    this.#link?.then((link) => link[Symbol.dispose]()).catch(() => {})
    this.#link = undefined
  }
}
