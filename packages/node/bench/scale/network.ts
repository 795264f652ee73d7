/** A network of three voters, to which a benchmark adds members, volumes or VMs. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { prepareFirmware } from '@mycelium/images'
import { kibibytesIn } from '../lan/kit.ts'

export const VOTERS = 3
/** A boot sector that halts: `cli`, `hlt`, and a jump back to it. */
const HALT = [0xfa, 0xf4, 0xeb, 0xfd]
const BOOT_SIGNATURE = { offset: 510, bytes: [0x55, 0xaa] }

export interface Network {
  readonly first: DrillNode
  /** All machines. At first, only those of the formation run. */
  readonly nodes: readonly DrillNode[]
  readonly formation: Formation
  readonly folder: string
  /** False if the machines are only loopback addresses. */
  readonly hasNamespaces: boolean
  readonly signal: AbortSignal
}

interface NetworkInit {
  readonly machines: number
  readonly signal: AbortSignal
}

/** Calls `measure` once the voters are in place. */
export function inNetwork<Result>(
  init: NetworkInit,
  measure: (network: Network) => Promise<Result>,
): Promise<Result> {
  return onNewMachines(init, async (network) => {
    await network.formation.form()
    return await measure(network)
  })
}

/** Calls `measure` with machines on which nothing has run yet. */
export async function onNewMachines<Result>(
  { machines, signal }: NetworkInit,
  measure: (network: Network) => Promise<Result>,
): Promise<Result> {
  await using ends = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'bench-scale-'))
  ends.defer(() => rmSync(folder, { recursive: true, maxRetries: 10 }))
  chmodSync(folder, 0o711) // QEMU runs as another user
  const { places } = ends.use(await createWire(machines, signal))
  const nodes = places.map((place, at) => new DrillNode({ name: `n${at}`, place, folder, signal }))
  const [first] = nodes
  if (!first) throw new RangeError(`machines must be at least ${VOTERS}, got ${machines}`)
  const hasNamespaces = places.every((place) => place.pids !== undefined)
  // Host processes would outlive a daemon that merely stops.
  for (const node of nodes)
    ends.defer(() => (hasNamespaces ? node.failMachine() : node.killDaemon()))
  const voters = { nodes: nodes.slice(0, VOTERS), slack: 3 }
  const formation = new Formation({ signal, progress: console.error }, voters)
  return await measure({ first, nodes, formation, folder, hasNamespaces, signal })
}

/** Returns the resident memory of a daemon, or its anonymous part. */
export function megabytesOf({ pid }: DrillNode, field: 'VmRSS' | 'RssAnon'): number {
  return (kibibytesIn(readFileSync(`/proc/${pid}/status`, 'utf8'), field) * 1_024) / 1e6
}

/** Returns the host processes that run the VMs. */
export async function hostPidsOf({ first, nodes }: Network): Promise<number[]> {
  const pids: number[] = []
  for (const { name, node } of (await first.command('vm.list', {})).vms) {
    const shown = await nodes.find(({ id }) => id === node)?.command('vm.show', { name })
    if (shown?.here?.pid === undefined) throw new Error(`${name} does not run`)
    pids.push(shown.here.pid)
  }
  return pids
}

/** Adds the thing with this index, and waits until it is ready. */
type Add = (network: Network, index: number) => Promise<void>

/** The members beyond the voters are light nodes. */
export const addMember: Add = async (network, index) => {
  const node = network.nodes[index]
  if (index < VOTERS || node === undefined) return
  await joinAsLight(network, node)
  await startMember(network, node)
}

export async function joinAsLight({ first }: Network, node: DrillNode): Promise<void> {
  await node.join((await first.command('token.create', { nodeType: 'rhizomorph' })).token)
}

export async function startMember({ formation }: Network, node: DrillNode): Promise<void> {
  node.up()
  await formation.wait(
    async () => ((await node.look())?.isReady ? undefined : 'it is not ready'),
    `the start of ${node.name}`,
  )
}

export const addVolume: Add = async ({ first }, index) => {
  await first.command('volume.create', { name: `volume-${index}`, sizeBytes: 2 ** 24 })
}

/** The VMs have no standbys, whose checkpoints do not pass through a daemon. */
export const addVm: Add = async ({ first, folder }, index) => {
  if (index === 0) {
    await prepareFirmware('bios') // The machines have no route by which they could download it.
    const disk = Buffer.alloc(2 ** 20)
    disk.set(HALT)
    disk.set(BOOT_SIGNATURE.bytes, BOOT_SIGNATURE.offset)
    writeFileSync(join(folder, 'halt.raw'), disk)
    await first.type(['image', 'import', 'halt', join(folder, 'halt.raw'), '--boot', 'bios'])
  }
  const options = '--image halt --memory 64 --standbys 0 --no-network --accelerator tcg'
  await first.type(['vm', 'create', `vm-${index}`, ...options.split(' ')])
}
