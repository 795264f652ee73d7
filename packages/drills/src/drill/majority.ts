import { VM_TTL_MS } from '@mycelium/vms'
import { Child, ownProgram } from '../demo/child.ts'
import { DrillNode } from './drill-node.ts'
import { BOOT_MS_MAX, PROTECTED_MS_MAX } from './failover-options.ts'
import type { FailoverDeps } from './failover.ts'
import { Formation } from './formation.ts'
import type { MajorityReport } from './majority-report.ts'
import type { RowEvent, RowWriterInit } from './row-writer.ts'
import { BrokenPromiseError } from './until.ts'
import { VM_IMAGES } from './vm-images.ts'
import { createWire, type Wire } from './wire.ts'

const VM = 'database'
const PORT = 5_432
const GATEWAY_ADDRESS = '10.77.0.1/24'
/** Of the nodes that vote; all but one die. */
const NODES = 3
/** Written before that. */
const ROWS = 50
/** The guest ends with its lease, after seconds: only a fault takes so long. */
const STOP_MS_MAX = 30_000

export interface MajorityInit {
  /** By which deadlines are stretched. */
  readonly slack: number
}

/**
 * Lets most of a network die under a VM that runs a database, and brings them back: the guest must
 * not run on where nobody can say any more that it is the only one, and its disk must have all that
 * was acknowledged. A broken promise is in the report; rejects if the drill itself cannot go on.
 */
export async function drillMajority(
  init: MajorityInit,
  deps: Omit<FailoverDeps, 'clock' | 'show'>,
): Promise<MajorityReport> {
  await using wire = await createWire(NODES, deps.signal)
  await using drill = new MajorityDrill(init, deps, wire)
  return await drill.run()
}

class MajorityDrill implements AsyncDisposable {
  readonly #deps: Omit<FailoverDeps, 'clock' | 'show'>
  readonly #formation: Formation
  /** Leads to the VM. */
  readonly #gateway: DrillNode
  readonly #gatewayPrefix: readonly string[]

  constructor(
    { slack }: MajorityInit,
    deps: Omit<FailoverDeps, 'clock' | 'show'>,
    { places }: Wire,
  ) {
    this.#deps = deps
    const { signal, folder, note: progress } = deps
    const nodes = places.map((place, at) => {
      const args = at === 0 ? ['--gateway', GATEWAY_ADDRESS, '--no-vms'] : []
      return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args })
    })
    const [gateway] = nodes
    if (gateway === undefined) throw new TypeError('there are no places')
    this.#gateway = gateway
    this.#gatewayPrefix = places[0]?.prefix ?? []
    this.#formation = new Formation({ signal, progress }, { nodes, slack })
  }

  async run(): Promise<MajorityReport> {
    const { note } = this.#deps
    const found = { ttlMs: VM_TTL_MS, stopMs: null, acknowledged: null, missing: null }
    const gateway = this.#gateway
    await this.#formation.form()
    note(`${gateway.name} makes a VM that runs PostgreSQL, and leads to it`)
    const wanted = { name: VM, image: VM_IMAGES.majority, backups: 1, ttlMs: VM_TTL_MS }
    const { accelerator: accel, address = '' } = (await gateway.command('vm.create', wanted)).vm
    try {
      await using client = this.#connect(address, 0)
      const hasWritten = (): string | undefined => client.lacks(client.acknowledged >= ROWS)
      await this.#until(hasWritten, `writing ${ROWS} rows`, BOOT_MS_MAX)
      note(`a client writes numbered rows to ${address}:${PORT}, which flushes each`)
      const host = await this.#waitProtected()
      const others = this.#formation.nodes.filter((node) => node !== host)
      const stopMs = await this.#loseMajority(host, others)
      await this.#regainMajority(others)
      const { acknowledged } = client
      const missing = await this.#readBack(address, acknowledged)
      const failures = missing === 0 ? [] : [`${missing} acknowledged rows are missing`]
      return { ...found, ok: missing === 0, accel, stopMs, acknowledged, missing, failures }
    } catch (error) {
      if (!(error instanceof BrokenPromiseError)) throw error
      return { ...found, ok: false, accel, failures: [error.message] }
    }
  }

  /** The VM ends first: it would outlive its daemon. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#formation.nodes.map((node) => node.failMachine()))
  }

  /** @returns who runs it */
  async #waitProtected(): Promise<DrillNode> {
    let host: DrillNode | undefined
    const look = async (): Promise<string | undefined> => {
      const { vm } = await this.#gateway.command('vm.show', { name: VM })
      host = this.#formation.nodes.find(({ id }) => id === vm.node)
      return vm.protectedBy.length > 0 ? undefined : vm.message
    }
    await this.#formation.wait(look, 'protection', PROTECTED_MS_MAX)
    if (host === undefined) throw new BrokenPromiseError('nobody runs the VM')
    this.#deps.note(`${host.name} runs it, and another could go on with it`)
    return host
  }

  /** @returns how long the guest ran on, in milliseconds */
  async #loseMajority(host: DrillNode, others: readonly DrillNode[]): Promise<number> {
    const { here } = await host.command('vm.show', { name: VM })
    const { qemuPid } = here ?? {}
    if (qemuPid === undefined) throw new BrokenPromiseError('nobody knows the process of the VM')
    await Promise.all(others.map((node) => node.failMachine()))
    const names = others.map(({ name }) => name).join(' and ')
    this.#deps.note(`${names} die as by a power failure: nobody can renew the lease of the VM`)
    const hasEnded = (): string | undefined => (isAlive(qemuPid) ? 'it runs' : undefined)
    const stopMs = await this.#until(hasEnded, 'the end of the guest', STOP_MS_MAX)
    this.#deps.note(`${host.name} has stopped the guest after ${stopMs} ms`)
    return stopMs
  }

  async #regainMajority(others: readonly DrillNode[]): Promise<void> {
    for (const node of others) node.up()
    const ms = await this.#formation.waitVoters()
    this.#deps.note(`they are back, and agree with the others after ${ms} ms`)
  }

  /** Boots the guest from its disk. @returns how many of the rows are missing there */
  async #readBack(address: string, acknowledged: number): Promise<number> {
    await this.#gateway.command('vm.stop', { name: VM })
    await this.#gateway.command('vm.start', { name: VM })
    await using client = this.#connect(address, acknowledged)
    const hasFound = (): string | undefined => client.lacks(client.missing !== undefined)
    const ms = await this.#until(hasFound, 'the start from the disk', BOOT_MS_MAX)
    this.#deps.note(`the guest has booted from its disk, and answers after ${ms} ms`)
    return client.missing ?? acknowledged
  }

  #connect(host: string, acknowledged: number): Client {
    return new Client({ host, port: PORT, acknowledged }, this.#gatewayPrefix)
  }

  async #until(look: () => string | undefined, what: string, timeoutMs: number): Promise<number> {
    return await this.#formation.wait(() => Promise.resolve(look()), what, timeoutMs)
  }
}

/** A client in a process of its own, where the VM can be reached, and what it has told. */
class Client implements AsyncDisposable {
  readonly #child: Child<never, RowEvent>
  acknowledged: number
  /** Known once the database answers. */
  missing: number | undefined
  #hasEnded = false

  constructor({ host, port, acknowledged }: RowWriterInit, prefix: readonly string[]) {
    this.acknowledged = acknowledged
    const numbers = ['--port', `${port}`, '--acknowledged', `${acknowledged}`]
    this.#child = new Child(
      ['row-writer', '--host', host, ...numbers],
      (event) => {
        if (event.type === 'found') this.missing = event.missing
        else this.acknowledged = event.row
      },
      { ...ownProgram(), prefix },
    )
    void this.#child.exited.then(() => (this.#hasEnded = true))
  }

  /** What is missing, in words, unless `isDone`. Throws if it has ended: nothing more will come. */
  lacks(isDone: boolean): string | undefined {
    if (isDone) return undefined
    if (!this.#hasEnded) return 'the database does not answer'
    throw new BrokenPromiseError(`the client of the VM ended: ${this.#child.complaint}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.stop()
  }
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
