/**
 * Measures a counter that runs as a lock-step process on three daemons, in turn with the same
 * module alone, and with a counter in C in a protected VM on the same daemons. Clients enter at the
 * first node, which has a replica and is the VM's gateway. It needs root.
 */
import { chmod, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { prepareModule, sampleModule } from '@mycelium/processes'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { missingQemu, missingTools } from '@mycelium/test-support/system'
import { makeImage } from '@mycelium/vms'
import { figure, interruption } from './lan/kit.ts'
import { createDiskFolder } from './primary/setting.ts'
import { buildCounterImage } from './processes/counter-image.ts'
import type { Address, LoadProcedures, Sample } from './processes/load.ts'
import type { ServerProcedures } from './processes/lone-server.ts'

const SAMPLES = 9
const SAMPLE_MS = 2_000
/** In this time the daemons compile their code, and the entry node becomes the process's leader. */
const WARM_UP_MS = 10_000
const PORT = 7_000
const VM = 'guest'
const BOOT_MS_MAX = 300_000
const MEASURES = [
  ['requests', 'per s', 'perSecond'],
  ['median latency', 'ms', 'medianMs'],
  ['99th percentile of latency', 'ms', 'p99Ms'],
] as const

interface Contender extends Address {
  readonly name: string
  /** Rejects if it has lost its redundancy, without which it would be faster. */
  readonly check?: () => Promise<void>
}

interface Setting {
  readonly folder: string
  readonly formation: Formation
  readonly entry: DrillNode
  readonly client: NamespaceProcess<LoadProcedures>
  readonly server: NamespaceProcess<ServerProcedures>
}

async function startProcess({ folder, entry }: Setting, module: Uint8Array): Promise<Contender> {
  const file = join(folder, 'counter.wasm')
  await writeFile(file, module)
  await entry.type(['process', 'run', file, '--listen', `${PORT}`])
  const check = async (): Promise<void> => {
    const [view] = (await entry.command('process.list', {})).processes
    if (view?.state !== 'running')
      throw new Error(`the process is ${view?.state}: ${view?.message}`)
  }
  return { name: 'a process', host: '127.0.0.1', port: PORT, check }
}

async function startVm({ folder, formation, entry, client }: Setting): Promise<Contender> {
  await entry.type(['image', 'import', VM, await buildCounterImage(folder, PORT)])
  const { vm } = await entry.command('vm.create', {
    name: VM,
    image: VM,
    memoryMebibytes: 256,
    backups: 1,
  })
  const address = { host: vm.address ?? '', port: PORT }
  const check = async (): Promise<void> => {
    const { protectedBy, message } = (await entry.command('vm.show', { name: VM })).vm
    if (protectedBy.length === 0) throw new Error(`the VM has no standby: ${message}`)
  }
  const tryOut = async (): Promise<undefined> => {
    await check()
    await client.ask('load', address, { clients: 1, ms: SAMPLE_MS })
  }
  await formation.wait(() => tryOut().catch(String), 'the start of the VM', BOOT_MS_MAX)
  return { name: `a protected VM (${vm.accelerator})`, ...address, check }
}

/** Compares the first contender with each of the others. */
async function measure(
  { client }: Setting,
  contenders: readonly Contender[],
  clients: number,
): Promise<object[]> {
  const sides = contenders.map((contender) => ({ ...contender, samples: [] as Sample[] }))
  for (const { host, port } of sides)
    await client.ask('load', { host, port }, { clients, ms: WARM_UP_MS })
  for (let round = 0; round < SAMPLES; round++) {
    for (const { host, port, samples, check } of sides) {
      samples.push(await client.ask('load', { host, port }, { clients, ms: SAMPLE_MS }))
      await check?.()
    }
  }
  const who = clients === 1 ? 'one client' : `${clients} clients`
  return MEASURES.flatMap(([what, unit, key]) => {
    const [ours, ...peers] = sides.map(({ name, samples }) => ({
      name,
      values: samples.map((sample) => sample[key]),
    }))
    return peers.map(({ name, values }) =>
      figure(`${who}: ${what}`, unit, ours!.values, name, values),
    )
  })
}

async function compare(setting: Setting): Promise<object[]> {
  const module = await prepareModule(await sampleModule('counter'))
  const contenders = [
    await startProcess(setting, module),
    { name: 'the module alone', ...(await setting.server.ask('serve', module)) },
    await startVm(setting),
  ]
  return [...(await measure(setting, contenders, 1)), ...(await measure(setting, contenders, 50))]
}

export async function bench(): Promise<readonly object[]> {
  const lack = missingTools(['wasm-opt', 'gcc'], 'binaryen gcc') ?? missingQemu()
  if (lack !== undefined) throw new Error(lack)
  const signal = interruption()
  await using ends = new AsyncDisposableStack()
  ends.defer(useBundleAsProgram())
  const { places, description } = ends.use(await createWire(3, signal))
  if (!places[0]?.signalAll) throw new Error(`the machines cannot run ${description}`)
  // The machines cannot download the guest's kernel, so this puts it into the cache.
  await makeImage('redis', { signal, onProgress: console.error })
  const { path: folder } = ends.use(createDiskFolder())
  await chmod(folder, 0o711) // QEMU runs as another user
  const nodes = places.map((place, at) => {
    const args = at === 0 ? ['--gateway', '10.77.0.1/24', '--no-vms'] : []
    return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args })
  })
  // This also ends the VM, the client and the lone server.
  ends.defer(async () => void (await Promise.all(nodes.map((node) => node.failMachine()))))
  const formation = new Formation({ signal, progress: console.error }, { nodes, slack: 1 })
  await formation.form()
  const entry = nodes[0]!
  const atEntry = (file: string) => ({
    program: join(import.meta.dirname, 'processes', file),
    namespace: `/proc/${entry.pid}/ns/net`,
  })
  const client = new NamespaceProcess<LoadProcedures>(atEntry('load.ts'))
  const server = new NamespaceProcess<ServerProcedures>(atEntry('lone-server.ts'))
  // Ctrl-C ends those two programs as well, and their calls would then never settle.
  const interrupted = new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error))
  })
  return await Promise.race([compare({ folder, formation, entry, client, server }), interrupted])
}
